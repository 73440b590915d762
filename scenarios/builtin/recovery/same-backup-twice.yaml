# The first restore is abandoned, and the same backup is restored again. A bump that follows from the backup then rewinds the revision.
# The second cluster has one member, so that a token that follows from the backup does not repeat the first one's ID.
name: The same backup twice
keys: 300
workers: 4
steps:
  - backup: nightly
  - kill: all
  - restore: nightly
  - writes: 50
  - kill: all
  - restore: {name: nightly, members: 1}
