# Nightly bug hunt, for a repository that builds etcd. See docs/bug-hunt.md.
name: bug hunt

on:
  schedule:
    - cron: "30 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  hunt:
    runs-on: ubuntu-26.04
    timeout-minutes: 100
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: go.mod
      - run: make build
      # etcd-drill is not part of etcd's go.work, and may need a newer Go than etcd does.
      - run: GOWORK=off GOTOOLCHAIN=auto make -C etcd-drill build
      - name: Rehearse with etcd's assertions, and as root, which disk faults require
        run: >-
          sudo --preserve-env=GITHUB_ACTIONS,GITHUB_STEP_SUMMARY ETCD_VERIFY=all etcd-drill/build/etcd-drill rehearse
          --etcd ./bin --runtime process --duration 1h --shard ${{ matrix.shard }}/2 --out hunt
          --known etcd-drill/deploy/known-findings.yaml --keep-going --shrink
      - if: failure()
        run: sudo chown -R "$USER" hunt
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with:
          name: hunt-${{ matrix.shard }}
          path: |
            hunt
            !hunt/*/work
            !hunt/**/runbook.log
            !hunt/**/backup.log
            !hunt/**/restore.log
            !hunt/**/verify.log
