# Members are removed. The others must neither forget that nor bring them back.
name: Removal of members
members: 5
profile: kubeadm
keys: 300
workers: 4
steps:
  # A follower, while another member is down and learns of it later
  - move-leader: m4
  - writes: pause
  - compare: later
  - kill: m3
  - remove: m5
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # The leader
  - move-leader: m4
  - compare: later
  - remove: m4
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m2
  - compare

  # A learner
  - compare: later
  - request: learner-update
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare
  - compare: later
  - request: learner-remove
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # A member that has lost its data, and whose replacement has the same address
  - compare: later
  - wipe: m3
  - replace: m3
  - restart: m3
  - compare

  - remove: m1
  - backup: smaller
  - restore: smaller
