# Leases change. Only the leader shows a lease's keys and expires it, so each restarted member also takes the lead.
name: Changes to leases
profile: maintenance
keys: 300
workers: 4
steps:
  - compare: later
  - request: lease-grant
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  - compare: later
  - request: lease-attach
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m3
  - compare

  - compare: later
  - request: lease-detach
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m2
  - compare

  - compare: later
  - request: lease-revoke
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare

  - compare: later
  - request: lease-expire
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # A member that has not been restarted takes the lead
  - request: lease-detach
  - move-leader: m3
  - request: lease-attach
  - move-leader: m2

  - backup: leased
  - restore: leased
  - request: lease-revoke
