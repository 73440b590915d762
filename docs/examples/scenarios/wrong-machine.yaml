name: A full disk, and then the wrong machine is reinstalled
members: 3
rto: 1m
steps:
  - backup: nightly
  - writes: 200
  - full-disk: m1
  - expect: quorum
  - wipe: m2
  - expect: no-quorum
  - restore: nightly
  - kill: leader
  - writes: 200
