# --force-new-cluster removes the members that the survivor's last Raft snapshot lists. Here, that is still the one that the restore wrote.
# A member does not need to find itself in that list, so each round has a different survivor.
name: A forced cluster directly after a restore
etcd-flag: [snapshot-count=100000, strict-reconfig-check=false] # no newer Raft snapshot repairs the list, and members join at once
profile: default
keys: 100
workers: 4
steps:
  # The survivor is shut down gracefully
  - backup: first
  - restore: first
  - kill: [m2, m3]
  - recover: {method: force-new-cluster, from: m1}

  # The survivor is killed
  - backup: second
  - restore: second
  - kill: all
  - recover: {method: force-new-cluster, from: m3}

  # The survivor was killed and restarted
  - backup: third
  - restore: third
  - kill: m2
  - heal: all
  - kill: [m1, m3]
  - recover: {method: force-new-cluster, from: m2}
