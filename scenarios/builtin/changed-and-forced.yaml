# --force-new-cluster derives the members from the survivor's WAL, and applies that WAL again. Here it contains every kind of change.
name: A forced cluster after changes to the members
profile: default
keys: 300
workers: 4
steps:
  # A member has joined, was promoted and has left, and a learner is still listed. The survivor is killed while no client writes.
  - add: m4
  - remove: m4
  - request: learner-update
  - request: lease-attach
  - compare: later
  - request: key-txn
  - wait: 500ms
  - kill: all
  - recover: {method: force-new-cluster, from: m1}
  - kill: m1
  - heal: all
  - move-leader: m2
  - compare

  # Again, from a member that joined the forced cluster
  - writes: 50
  - compact
  - writes: pause
  - compare: later
  - request: key-delete
  - wait: 500ms
  - kill: all
  - recover: {method: force-new-cluster, from: m3}
  - restart: m3
  - compare
