# Every setting, step, option, target and request of release 0.8.0, except the two steps in the other files of this directory.
name: Every step and setting
members: 5
tls: true
auth: true
separate-wal: true
etcd-flag:
  - backend-batch-limit=1000
  - compaction-batch-limit=100
  - election-timeout=2000
  - heartbeat-interval=200
  - pre-vote=true
  - snapshot-catchup-entries=50
  - --snapshot-count=100
  - strict-reconfig-check=true
  - watch-progress-notify-interval=5s
keys: 300
value-size: 128
workers: 4
load: heavy
seed: 1
rto: 10m
rpo: 1h
max-lost: 1000000
zones:
  east: [m1, m2, m3]
  west: m4, m5
steps:
  - backup: first
  - writes: 10
  - wait: 100ms
  - compact
  - defragment: all
  - move-leader: m1
  - partition: west
  - expect: quorum
  - heal: west
  - partition: quorum
  - expect: no-quorum
  - heal: all
  - cut: [m1, m2]
  - heal: m1, m2
  - lossy-network: follower
  - slow-network: m2
  - slow-disk: m3
  - heal: all
  - isolate: leader
  - pause: follower
  - heal: all
  - hang-disk: 1
  - heal: all
  - lag: m5
  - heal: m5
  - full-disk: m1
  - fail-disk: m2
  - recover: restart
  - roll: minority
  - heal: all
  - crash-loop: m4
  - stop: m5
  - etcdutl: defrag
  - etcdutl: hashkv
  - etcdutl: migrate
  - heal: all
  - kill: {members: m1, during: compaction}
  - heal: all
  - kill: {members: m2, during: defragmentation}
  - heal: all
  - kill: {members: m3, during: save}
  - heal: all
  - lose-power: {members: [leader, follower], during: key-txn}
  - heal: all
  - writes: pause
  - request: key-put
  - request: key-put-large
  - request: key-delete
  - request: key-delete-range
  - request: key-txn
  - request: key-invalid
  - request: key-compact
  - request: lease-grant
  - request: lease-attach
  - request: lease-detach
  - request: lease-revoke
  - request: lease-expire
  - request: user-add
  - request: user-passwd
  - request: user-grant-role
  - request: user-revoke-role
  - request: user-delete
  - request: role-add
  - request: role-grant-permission
  - request: role-revoke-permission
  - request: role-delete
  - request: auth-disable
  - request: auth-enable
  - request: alarm-nospace
  - request: alarm-corrupt
  - request: alarm-disarm
  - request: learner-add
  - request: learner-update
  - request: learner-remove
  - request: fill-log
  - writes: 10
  - damage: m1
  - damage-log: m2
  - recover: replace
  - damage-values: m3
  - replace: m3
  - remove: m5
  - add: m6
  - backup: {name: second, from: m1}
  - wipe: all
  - restore: {name: second, members: east, bump: 1000000000}
  - kill: all
  - copy-db: copy-1
  - copy-db: {name: copy-2, from: m2}
  - restore: copy-2
  - kill: quorum
  - recover: force-new-cluster
  - recover: {method: force-new-cluster, from: m2}
  - backup: third
  - recover: replay
  - recover: seed
  - recover: {method: seed, backup: first, members: 2, bump: 2000000000}
  - restore: {name: first, members: [m1, m2, m3]}
