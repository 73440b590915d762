# A member learns from a Raft snapshot alone that there are users, leases and a compaction, or that a setting has been reversed. It takes
# the lead before a restart could load that state.
name: State that a member knows only from a Raft snapshot
auth: true
etcd-flag: [snapshot-count=100]
members: 2
profile: hash-checks
keys: 300
workers: 4
steps:
  # A new member
  - request: user-grant-role
  - request: lease-attach
  - compact
  - request: fill-log
  - add: m3
  - move-leader: m3
  - request: lease-expire

  # A follower that misses the end of an alarm, and the start of authentication
  - request: auth-disable
  - request: alarm-nospace
  - stop: m1
  - request: alarm-disarm
  - request: auth-enable
  - request: user-passwd
  - request: fill-log
  - heal: all
  - move-leader: m1
  - expect: raft-snapshot
