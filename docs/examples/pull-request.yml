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
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - run: make build
      # etcd-drill is not part of etcd's go.work, and may need a newer Go than etcd does.
      - run: GOWORK=off GOTOOLCHAIN=auto make -C etcd-drill build
      - run: etcd-drill/build/etcd-drill rehearse --scenario builtin --etcd ./bin --runtime process --out suite
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with:
          name: suite
          path: |
            suite
            !suite/*/work
            !suite/**/runbook.log
            !suite/**/backup.log
            !suite/**/restore.log
            !suite/**/verify.log
