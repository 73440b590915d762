# The first restore is abandoned, and the same backup is restored again. A bump that follows from the backup then rewinds the revision,
# and a token that follows from it repeats the cluster ID. The members' old data is still in place.
# At the end, that data is lost, so a bump cannot follow from it. The writes before that outrun a bump of 1,000.
name: The same backup twice
tls: true
keys: 300
workers: 4
steps:
  - backup: nightly
  - kill: all
  - restore: {name: nightly, data: kept}
  - writes: 50
  - kill: all
  - restore: {name: nightly, data: kept}
  - writes: 1100
  - wipe: all
  - restore: nightly
