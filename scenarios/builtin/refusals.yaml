# etcd must not start on data that it cannot trust. snapshot-count makes the backup older than the members' last Raft snapshot.
name: Starts that etcd must refuse
etcd-flag: [snapshot-count=100]
profile: default
keys: 300
workers: 4
steps:
  - backup: early
  - writes: 300

  # An original member has lost its directory
  - wipe: m3
  - start: {members: m3, expect: refused}

  # A WAL is corrupt
  - damage-log: m1
  - kill: all
  - start: {members: m1, expect: refused}

  # A database is older than the WAL's last snapshot
  - start: {members: m2, data: early, expect: refused}
  - restore: {name: early, members: 1}
