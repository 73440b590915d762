#!/bin/sh
# Restores etcd as kubeadm runs it. The data is restored to the directory that the static pods use, and the revision is bumped so that
# kubelets and controllers notice the restore.
set -eu

echo "::step::stop the static pods"
for m in $DRILL_MEMBERS; do
  eval "pid=\${DRILL_${m}_PID:-}"
  if [ -n "$pid" ]; then
    kill -9 "$pid" # a hanging member ignores other signals
    while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  fi
done

echo "::step::restore"
token=$(date +%s)
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL"
  if [ -d "$data" ]; then mv "$data" "$data.broken"; fi
  etcdutl snapshot restore "$DRILL_BACKUP" --name "$m" --data-dir "$data" --bump-revision 1000000000 --mark-compacted \
    --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-cluster-token "$token" --initial-advertise-peer-urls "$peer"
done

echo "::step::start the static pods"
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL client=\$DRILL_${m}_CLIENT_URL tls=\${DRILL_${m}_TLS_FLAGS:-}"
  nohup etcd --name "$m" --data-dir "$data" --listen-peer-urls "$peer" \
    --listen-client-urls "$client" --advertise-client-urls "$client" $tls >"$data.log" 2>&1 &
done
