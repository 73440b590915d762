# Run a Ginkgo suite that imports drilltest, for each pull request. See docs/ginkgo.md.
name: recovery

on:
  pull_request:

permissions:
  contents: read

jobs:
  ginkgo:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          path: recovery
          persist-credentials: false
      # The suite's go.mod replaces etcd-drill with ../etcd-drill.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: etcd-drill/etcd-drill
          ref: main # use the commit of your clone, whose dependencies are in your go.mod
          path: etcd-drill
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: recovery/go.mod
          cache-dependency-path: recovery/go.sum
      # Ginkgo's timeout comes before the job's, so that it still writes the reports.
      - run: go tool ginkgo -p --randomize-all --fail-on-empty --timeout=20m --github-output -- -test.artifacts
        working-directory: recovery
        env:
          ETCD_DRILL_RUNTIME: docker # fail if there is no container engine
      # Your scripts' output can have secrets. It is in their logs, and would be in Ginkgo's --junit-report.
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: always()
        with:
          name: recovery
          path: |
            recovery/_artifacts
            !recovery/_artifacts/**/runbook.log
            !recovery/_artifacts/**/backup.log
            !recovery/_artifacts/**/restore.log
