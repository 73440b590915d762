# A follower misses so many entries that the leader sends it a Raft snapshot, which replaces its database. It also misses changes to every
# kind of state, so that whatever it keeps in memory is outdated.
name: A Raft snapshot with etcd's default settings
auth: true
profile: jwt
keys: 300
workers: 4
steps:
  # The follower takes the lead without a restart
  - request: lease-attach
  - request: user-grant-role
  - kill: m3
  - request: lease-revoke
  - request: lease-attach
  - request: user-revoke-role
  - request: key-delete
  - compact
  - request: alarm-nospace
  - request: fill-log
  - heal: all
  - move-leader: m3
  - request: alarm-disarm
  - writes: 50

  # The follower is killed
  - writes: pause
  - compare: later
  - kill: m1
  - request: role-grant-permission
  - request: fill-log
  - heal: all
  - kill: m1
  - heal: all
  - compare

  # The follower is shut down. m3 has just sent a snapshot, so it would keep its log for 30 seconds.
  - move-leader: m1
  - compare: later
  - kill: m2
  - request: lease-detach
  - request: fill-log
  - heal: all
  - restart: m2
  - compare
  - backup: {name: received, from: m2}
  - restore: received
  - expect: raft-snapshot
