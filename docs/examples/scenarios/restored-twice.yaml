# The first restore of a cluster worked, but left something behind that made a second one fail. Here, the second restore has to use a
# member's database, which has no checksum.
# Based on https://github.com/k3s-io/k3s/issues/2301
name: The restored cluster fails too
steps:
  - backup: nightly
  - wipe: all
  - restore: nightly
  - writes: 200
  - kill: all
  - copy-db: {name: rescued, from: m1}
  - restore: rescued
