# Nightly test: rehearse a cluster recovery and check the latest backup.
name: etcd drill

on:
  schedule:
    - cron: "30 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  rehearse:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - id: drill
        uses: etcd-drill/etcd-drill@main
        with:
          etcd: "3.6"
          rto: 60s
          args: --rpo 5s --keys 1000
      - run: echo "back after $RTO"
        env:
          RTO: ${{ steps.drill.outputs.rto }}
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: always()
        with:
          name: drill
          path: ${{ steps.drill.outputs.folder }}

  backup:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      # Download the backup with your storage provider's client, for example:
      # - run: aws s3 cp "s3://backups/etcd/$NAME" backup.db # docs/check.md shows how to find the newest object
      - id: drill
        uses: etcd-drill/etcd-drill@main
        with:
          backup: backup.db
          rto: 2m
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: always()
        with:
          name: backup
          path: ${{ steps.drill.outputs.folder }}
