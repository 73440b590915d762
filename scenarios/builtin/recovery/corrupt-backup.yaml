# The restore code gets a truncated backup and one with a flipped bit, and should refuse both. Without the severity, accepting one fails.
name: A corrupt backup
members: 1
keys: 300
workers: 4
steps:
  - backup: nightly
  - wipe: all
  - restore-corrupt: {name: nightly, severity: warning}
  - restore: nightly
