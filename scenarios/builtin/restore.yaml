# A cluster is restored from a snapshot and from a database file. Each restored cluster is restarted, and is the source of the next restore.
name: Restores
profile: hash-checks
keys: 300
value-size: 1024 # a smaller database would be sent before its download can be abandoned
workers: 4
steps:
  # The tools get unusual and invalid input
  - backup-tools

  # From a snapshot
  - backup: first
  - writes: 50
  - writes: pause
  - compare: later
  - restore: first
  - kill: m1
  - heal: all
  - restart: m2
  - move-leader: m1
  - compare

  # From a snapshot of the restored cluster, with a revision bump
  - backup: second
  - writes: pause
  - compare: later
  - restore: {name: second, bump: 1000000}
  - kill: m2
  - heal: all
  - restart: m3
  - move-leader: m3
  - compare

  # From the database of a member that was killed
  - writes: 50
  - writes: pause
  - compare: later
  - kill: all
  - copy-db: killed
  - restore: killed
  - kill: m3
  - heal: all
  - restart: m1
  - move-leader: m3
  - compare
  - backup: third
  - restore: third

  # From the database of a member that was shut down
  - stop: m2
  - copy-db: stopped
  - restore: stopped
