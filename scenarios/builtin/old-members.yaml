# Members that have run for a long time have written snapshots of their own, restart from them, and send them to new members.
# snapshot-count gets them there quickly. With strict-reconfig-check, some versions add no member while another one is down.
name: Raft snapshots between members that have their own
etcd-flag: [snapshot-count=100, strict-reconfig-check=false]
members: 4
profile: kubeadm
keys: 300
workers: 4
steps:
  # A member misses every kind of change, learns of them from the leader's log, and takes the lead
  - move-leader: m4
  - writes: pause
  - compare: later
  - kill: m2
  - add: m5
  - remove: m1
  - request: key-txn
  - request: lease-attach
  - request: user-grant-role
  - compact
  - request: alarm-nospace
  - heal: all
  - move-leader: m2
  - compare

  # A new member starts with a Raft snapshot, while another one is down
  - compare: later
  - kill: m3
  - request: alarm-disarm
  - request: fill-log
  - add: m6
  - kill: m6
  - heal: m6
  - move-leader: m6
  - compare

  # The absent member learns of every kind of change from a Raft snapshot, and takes the lead
  - compare: later
  - remove: m5
  - request: key-delete-range
  - request: lease-revoke
  - request: user-revoke-role
  - compact
  - heal: all
  - move-leader: m3
  - compare
  - remove: m6
  - restart: m3

  # All members restart from their snapshots
  - writes: 150
  - writes: pause
  - compare: later
  - kill: all
  - heal: all
  - compare

  # A follower receives a Raft snapshot while it runs, and is then shut down
  - move-leader: m2
  - compare: later
  - pause: m4
  - request: key-txn
  - request: fill-log
  - heal: all
  - restart: m4
  - compare

  # Another one keeps its clients, and takes the lead. m2 has just sent a snapshot, so it would keep its log for 30 seconds.
  - move-leader: m4
  - pause: m3
  - request: fill-log
  - request: lease-attach
  - request: key-txn
  - heal: all
  - move-leader: m3
  - writes: 100
