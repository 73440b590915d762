#!/bin/sh
# MISTAKE: the old data is moved away before the new data is in place. The restore works, but if it is interrupted between the two mv
# commands, etcd starts as a new, empty cluster. --interrupt restore --old-data finds this.
set -eu

echo "::step::stop etcd"
for m in $DRILL_MEMBERS; do
  eval "pid=\${DRILL_${m}_PID:-}"
  if [ -n "$pid" ]; then
    kill -9 "$pid" # a hanging member ignores other signals
    while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  fi
done

echo "::step::restore"
token=restored-$(date +%Y%m%d-%H%M%S)-$$
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL"
  etcdutl snapshot restore "$DRILL_BACKUP" --name "$m" --data-dir "$data.$token" \
    --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-cluster-token "$token" --initial-advertise-peer-urls "$peer"
  if [ -d "$data" ]; then mv "$data" "$data.before-$token"; fi
  mv "$data.$token" "$data"
done

echo "::step::start etcd"
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR flags=\$DRILL_${m}_FLAGS"
  nohup etcd --data-dir "$data" $flags >"$data.log" 2>&1 &
done
