# The store already has a backup, whose revision has one digit fewer. The code must keep the newer backup, and choose it.
name: A used store
tls: true
keys: 50
workers: 1
steps:
  - writes: pause
  - backup: older
  - backup: {name: newer, store: kept}
  - wipe: quorum
  - restore: newer
