# Fails a pull request that makes restores more than 20% slower, for a repository that builds etcd. See docs/bench.md.
name: restore time

on: pull_request

permissions:
  contents: read

jobs:
  bench:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      # For a pull request, the default is its merge commit, whose first parent is the base.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          path: pr
          fetch-depth: 2
      - run: git -C pr worktree add ../base HEAD^1
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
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
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: ${{ !cancelled() }}
        with:
          name: restore-time
          path: |
            results
            logs
