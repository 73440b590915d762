# Members that have run for a long time have written snapshots of their own, restart from them, and send them to new members.
# snapshot-count gets them there quickly.
name: Raft snapshots between members that have their own
etcd-flag: [snapshot-count=100]
profile: kubeadm
keys: 300
workers: 4
steps:
  # A new member starts with a Raft snapshot
  - writes: pause
  - compare: later
  - request: lease-attach
  - request: fill-log
  - add: m4
  - kill: m4
  - heal: all
  - move-leader: m4
  - compare

  # A member misses a removal, and learns of it from a Raft snapshot
  - compare: later
  - kill: m3
  - remove: m1
  - request: fill-log
  - heal: all
  - move-leader: m3
  - compare
  - restart: m3

  # All members restart from their snapshots
  - writes: 150
  - writes: pause
  - compare: later
  - kill: all
  - heal: all
  - compare

  # A follower receives a Raft snapshot while it runs
  - move-leader: m2
  - compare: later
  - pause: m4
  - request: key-txn
  - request: fill-log
  - heal: all
  - restart: m4
  - compare
