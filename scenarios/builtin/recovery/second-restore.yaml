# A restored cluster is backed up and lost too. Only this shows a fixed token, a stale upload or a cached download.
name: A second restore
tls: true
keys: 300
workers: 4
steps:
  - backup: first
  - kill: all
  - restore: first
  - writes: 50
  - backup: second
  - kill: all
  - restore: second
