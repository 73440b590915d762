# The leader's disk filled up, and the cluster elected no other leader until the operator removed that member.
# Based on https://github.com/etcd-io/etcd/issues/3068
name: The leader's disk is full
steps:
  - move-leader: m1
  - full-disk: m1
  - expect: quorum
  - writes: 200
  - replace: m1
