# Alarms are raised and disarmed. A restarted member must reject writes exactly as long as the others do.
name: Changes to alarms
profile: hash-checks
keys: 300
workers: 4
steps:
  - compare: later
  - request: alarm-nospace
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  - compare: later
  - request: alarm-disarm
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m2
  - compare

  - compare: later
  - request: alarm-corrupt
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare

  - compare: later
  - request: alarm-disarm
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # A disarmed alarm must not come back with a restore
  - writes: 50
  - backup: disarmed
  - restore: disarmed
