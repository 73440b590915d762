# The cluster is restored with more members, and then with one.
name: Another size
tls: true
keys: 300
workers: 4
steps:
  - backup: nightly
  - restore: {name: nightly, members: 5}
  - backup: grown
  - restore: {name: grown, members: 1}
