# A kill keeps everything that a member has written. A power failure keeps only what it has synced, and a full disk makes a change fail
# halfway. Local processes need root for these faults.
name: Changes on a disk that fails
profile: hash-checks
keys: 300
workers: 4
steps:
  # The power fails after a change
  - compare: later
  - request: lease-attach
  - compact
  - defragment: all
  - request: key-txn
  - lose-power: all
  - wait: 100ms
  - heal: all
  - compare

  # The disk fills during a change
  - writes: 50
  - full-disk: {members: m1, during: defragmentation}
  - heal: all
  - full-disk: {members: m2, during: compaction}
  - heal: all

  # The power fails after a restore
  - backup: first
  - restore: first
  - writes: 50
  - lose-power: all
  - wait: 100ms
  - heal: all
