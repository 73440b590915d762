# All three machines lost power, and no member could start on its database afterward. A disk that keeps what it has synced does not cause
# that, so the scenario damages the databases itself. The WALs then still have the writes that followed the backup.
# Based on https://github.com/etcd-io/etcd/issues/11949
name: A power failure corrupts every database
max-lost: 0
steps:
  - backup: nightly
  - writes: 200
  - lose-power: all
  - damage: all
  - recover: replay
