#!/bin/sh
# MISTAKE: without --initial-cluster-token the restored cluster has the ID of the old one.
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
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL"
  etcdutl snapshot restore "$DRILL_BACKUP" --name "$m" --data-dir "$data-restored" \
    --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-advertise-peer-urls "$peer"
done

echo "::step::start etcd"
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL client=\$DRILL_${m}_CLIENT_URL tls=\${DRILL_${m}_TLS_FLAGS:-}"
  nohup etcd --name "$m" --data-dir "$data-restored" --listen-peer-urls "$peer" \
    --listen-client-urls "$client" --advertise-client-urls "$client" $tls >"$data.log" 2>&1 &
done
