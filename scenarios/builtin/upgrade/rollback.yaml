# The upgrade is rolled back after one member, and again after all of them. Only that last rollback can need "downgrade enable".
# m2 restarts from its own Raft snapshots, as an old member does. With etcd's defaults, the others have none, and replay their whole WAL.
name: Upgrade and rollback
members: 1
keys: 300
workers: 4
steps:
  - add: m2
  - add: m3
  - restart: {members: m2, etcd-flag: [snapshot-count=100]}
  - writes: 200
  - compact

  # For each upgrade
  - upgrade: m2
  - downgrade: m2
  - upgrade: m3
  - downgrade: m3
  - upgrade: all
  - writes: 100
  - downgrade: all
  - writes: 100
  - upgrade: all
