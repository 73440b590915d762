#!/bin/sh
set -eu
[ "$DRILL_NAME" = "${DRILL_INITIAL_CLUSTER%%=*}" ] || exit 0 # the other members join the first
deltatool restore "$DRILL_STORE"
