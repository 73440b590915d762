# A member's database is rewritten, by the member itself or by etcdutl.
name: Defragmentation
profile: maintenance
keys: 300
workers: 4
steps:
  - compact
  - writes: pause
  - compare: later
  - request: key-txn
  - defragment: all
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # Interrupted, and then repeated on what the interruption left
  - writes: 100
  - writes: pause
  - compare: later
  - kill: {members: all, during: defragmentation}
  - wait: 100ms
  - heal: all
  - request: key-delete-range
  - request: lease-revoke
  - compact
  - defragment: all
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare

  # Offline
  - compare: later
  - request: key-put
  - stop: m2
  - etcdutl: defrag
  - heal: all
  - move-leader: m2
  - compare

  # While clients write
  - writes: 50
  - defragment: all
  - backup: defragmented
  - restore: defragmented
