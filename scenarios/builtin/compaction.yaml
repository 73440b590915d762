# The keys' history is compacted. A member must keep its revision and the compaction, even if no record of the last write is left.
name: Compaction
profile: hash-checks
keys: 300
workers: 4
steps:
  - writes: pause
  - compare: later
  - compact
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # At the revision of a deletion
  - compare: later
  - request: key-delete
  - request: key-compact
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m2
  - compare

  # At the revision of a transaction, on all members at once
  - compare: later
  - request: key-txn
  - request: key-compact
  - kill: all
  - heal: all
  - compare

  # Interrupted
  - writes: 200
  - writes: pause
  - compare: later
  - kill: {members: m3, during: compaction}
  - heal: all
  - restart: m3
  - compare

  - writes: 50
  - compact
  - backup: compacted
  - restore: compacted
