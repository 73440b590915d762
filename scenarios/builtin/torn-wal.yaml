# A power failure can leave a part of a record at the end of the WAL, which etcd removes when it starts. At each start, etcd also rebuilds
# its key index in chunks of 10,000 revisions, so these keys need three chunks. The only member has no peer that could make up for a loss.
name: Torn WAL records and many keys
members: 1
profile: default
keys: 22000
value-size: 32
workers: 8 # with more, etcd's own assertions take most of the time
steps:
  - writes: pause
  - compare: later
  - tear-log: m1
  - heal: all
  - restart: m1
  - compare

  # The repaired file is torn again, while clients write
  - writes: 100
  - tear-log: m1
  - heal: all
  - writes: 100
