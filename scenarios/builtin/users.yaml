# Users, roles and permissions change. A member caches them, and must enforce the same ones after a restart.
name: Changes to users and roles
auth: true
tls: true
profile: jwt
keys: 300
workers: 4
steps:
  - compare: later
  - request: user-grant-role
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  - compare: later
  - request: user-passwd
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m2
  - compare

  - compare: later
  - request: role-revoke-permission
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare

  - compare: later
  - request: role-delete
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  - compare: later
  - request: user-delete
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m2
  - compare

  - compare: later
  - request: auth-disable
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare

  - compare: later
  - request: auth-enable
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  - writes: 50
  - request: role-grant-permission
  - backup: granted
  - restore: granted
  - request: user-revoke-role
