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
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          repository: etcd-drill/etcd-drill
          path: etcd-drill
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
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
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with:
          name: hunt-${{ matrix.shard }}
          path: |
            hunt
            !hunt/*/work
