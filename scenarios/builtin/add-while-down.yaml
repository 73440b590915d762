# strict-reconfig-check must accept a new member while another one is down, if the rest are a quorum of the larger cluster.
name: A new member while another one is down
etcd-flag: [strict-reconfig-check=true]
members: 4
profile: default
keys: 300
workers: 4
steps:
  - move-leader: m1
  - kill: m4
  - add: m5
  - heal: all
