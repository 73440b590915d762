#!/bin/sh
set -eu
deltatool save "$DRILL_STORE" &
until [ -f "$DRILL_STORE/etcd.db" ]; do # the backup is complete with its first snapshot
  kill -0 $!
  sleep 0.1
done
