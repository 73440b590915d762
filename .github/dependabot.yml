version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: weekly
    groups:
      # The etcd modules are released together. See "Update the embedded etcd" in docs/developers/releasing.md.
      etcd:
        patterns: ["go.etcd.io/etcd/*"]
      kubernetes:
        patterns: ["k8s.io/*", "sigs.k8s.io/*"]
      others:
        patterns: ["*"]
        exclude-patterns: ["go.etcd.io/etcd/*", "k8s.io/*", "sigs.k8s.io/*"]
        update-types: [minor, patch]
    ignore:
      # These must have the versions that the embedded etcd requires (modules_test.go), so they are updated only with it.
      - dependency-name: go.etcd.io/bbolt
      - dependency-name: go.etcd.io/raft/v3
      - dependency-name: google.golang.org/grpc

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
