name: "Restored twice"
members: 3
keys: 300
value-size: 32
workers: 4
seed: 709860729
rto: 10m0s
max-lost: 100000
steps:
  - backup: {name: nightly, from: m3}
  - writes: 20
  - wipe: [m1, m2, m3]
  - restore: {name: nightly, members: [m1, m2, m3]}
  - kill: [m2, m3]
  - expect: no-quorum
  - restore: {name: nightly, members: m1, bump: 1000000000}
