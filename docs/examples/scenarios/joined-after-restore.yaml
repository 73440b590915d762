# A member that had joined a restored cluster worked until its first restart, and then refused to start on its own database.
# Based on https://github.com/etcd-io/etcd/issues/7834
name: A member joins a restored cluster, and is then restarted
members: 1
steps:
  - backup: nightly
  - wipe: m1
  - restore: nightly
  - add: m2
  - stop: m2
  - heal: m2
  - writes: 200
