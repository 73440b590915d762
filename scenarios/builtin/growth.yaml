# A cluster grows from one member, as kubeadm builds it. The members that join get their data from the leader's log.
name: Growth from one member
members: 1
profile: kubeadm
keys: 300
workers: 4
steps:
  # The only member
  - writes: pause
  - compare: later
  - request: key-txn
  - kill: m1
  - heal: all
  - compare

  - compare: later
  - add: m2
  - restart: m2
  - restart: m1
  - compare

  - writes: 50
  - writes: pause
  - compare: later
  - add: m3
  - kill: m3
  - heal: all
  - move-leader: m3
  - compare

  - backup: {name: grown, from: m3}
  - restore: grown
