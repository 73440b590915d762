# A cluster is recovered from one member, and the others join it. They get their data from a Raft snapshot or from the leader's log.
name: Growth from a restored member and from a forced cluster
etcd-flag: [snapshot-count=100]
profile: default
keys: 300
workers: 4
steps:
  # One member is restored
  - backup: first
  - writes: pause
  - compare: later
  - recover: seed
  - kill: m3
  - heal: all
  - restart: m2
  - move-leader: m3
  - compare
  - backup: {name: seeded, from: m2}
  - restore: seeded

  # One member is started with --force-new-cluster. It is old: only its own Raft snapshot lists the members that it must remove.
  - request: learner-add
  - writes: 250
  - writes: pause
  - compare: later
  - kill: [m2, m3]
  - recover: force-new-cluster
  - kill: m1
  - heal: all
  - restart: m3
  - move-leader: m3
  - compare
  - backup: {name: forced, from: m1}
  - restore: forced
