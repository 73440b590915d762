#!/bin/sh
set -eu
clock="$DRILL_STORE/clock-$DRILL_TOKEN"
[ -f "$clock" ] || date +%s >"$clock" # every member needs the same revision
gunzip <"$DRILL_STORE/etcd.db.gz" >"$DRILL_DATA_DIR.db"
revision=$(etcdutl snapshot status "$DRILL_DATA_DIR.db" | cut -d, -f2)
DRILL_BUMP=$(($(cat "$clock") * 100000 - revision)) "$(dirname "$0")/restore-member.sh"
