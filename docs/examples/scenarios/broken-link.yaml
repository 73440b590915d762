# A switch that failed only in part left one member unable to reach the leader, while the third member still reached both. The member kept
# starting elections, and the cluster stopped accepting writes. With pre-vote, the default since etcd 3.5, it must keep its quorum.
# Based on https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/
name: The link between the leader and one follower fails
steps:
  - cut: [leader, follower]
  - wait: 3s             # longer than an election timeout
  - expect: quorum
  - writes: 200
