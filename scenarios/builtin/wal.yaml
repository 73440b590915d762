# etcd starts a new WAL file after 64 MB. fill-quota exceeds that with twice as large a quota, because the database grows faster than the
# WAL. etcd purges the old file once a snapshot covers it, and looks for such files every 30 seconds.
name: WAL rotation and purge
etcd-flag: [max-wals=1, snapshot-count=100, quota-backend-bytes=128000000]
profile: maintenance
keys: 300
workers: 4
steps:
  # Rotation
  - writes: pause
  - compare: later
  - fill-quota
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compact
  - defragment: all
  - request: alarm-disarm
  - compare

  # Purge
  - writes: 150
  - writes: pause
  - compare: later
  - wait: 31s
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare
  - kill: [m1, m2]
  - backup: {name: purged, from: m3}
  - recover: force-new-cluster # from a WAL that no longer has its first entries
  - restore: purged
