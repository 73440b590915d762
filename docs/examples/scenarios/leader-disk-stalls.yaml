# A leader was stuck in a disk sync while the other members elected a new one, and it then revoked leases that were still being renewed.
# The workload holds a lock, so the scenario fails if its lease ends early.
# Based on https://github.com/etcd-io/etcd/issues/15247
name: The leader's disk stalls
steps:
  - hang-disk: leader
  - expect: quorum
  - wait: 10s            # longer than the lock's lease
  - heal: all
  - writes: 200
