# Fails a pull request that makes restores more than 20% slower, for a repository that builds etcd. See docs/bench.md.
name: restore time

on: pull_request

permissions:
  contents: read

jobs:
  bench:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    steps:
      # For a pull request, the default is its merge commit, whose first parent is the base.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          path: pr
          fetch-depth: 2
      - run: git -C pr worktree add ../base HEAD^1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: pr/go.mod
          cache-dependency-path: "*/go.sum"
      - run: make -C base build && make -C pr build
      # etcd-drill may need a newer Go than etcd does.
      - run: GOTOOLCHAIN=auto make -C etcd-drill build
      - name: Compare the builds on this runner
        run: >-
          etcd-drill/build/etcd-drill bench --runtime process --sizes 256MiB
          --etcd base=./base/bin,pr=./pr/bin --max-slowdown 20% --out results --dir logs
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: ${{ !cancelled() }}
        with:
          name: restore-time
          path: |
            results
            logs
