# Regression suite for each pull request, for a repository that builds etcd. See docs/builtin-suite.md.
name: etcd-drill

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
          persist-credentials: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - run: make build
      # etcd-drill is not part of etcd's go.work, and may need a newer Go than etcd does.
      - run: GOWORK=off GOTOOLCHAIN=auto make -C etcd-drill build
      - run: etcd-drill/build/etcd-drill rehearse --scenario builtin --etcd ./bin --runtime process --out suite
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with:
          name: suite
          path: |
            suite
            !suite/*/work
