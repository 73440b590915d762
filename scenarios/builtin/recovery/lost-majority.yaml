# A majority loses its data, and the cluster is restored from the last backup.
name: A lost majority
tls: true
keys: 300
workers: 4
steps:
  - backup: nightly
  - writes: 50
  - wipe: quorum
  - restore: nightly
