name: "The backup is too old"
members: 1
keys: 300
value-size: 32
workers: 4
seed: 1265410723
max-lost: 0
steps:
  - backup: {name: nightly, from: m1}
  - writes: 20
  - wipe: m1
  - restore: {name: nightly, members: m1}
