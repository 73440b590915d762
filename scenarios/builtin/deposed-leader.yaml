# The other files transfer the leadership. Here the leader fails and returns, with entries and lease deadlines that no longer count.
name: A leader that fails and returns
profile: maintenance
keys: 300
workers: 4
steps:
  - hang-disk: leader
  - wait: 8s             # longer than the lease of the workload's lock
  - heal: all
  - writes: 100
  - kill: leader
  - writes: 100
  - heal: all
