#!/bin/sh
# Restarts a surviving member with --force-new-cluster, and adds the other members with empty data directories.
set -eu

start() { # NAME FLAG...
  name=$1; shift
  eval "data=\$DRILL_${name}_DATA_DIR peer=\$DRILL_${name}_PEER_URL client=\$DRILL_${name}_CLIENT_URL tls=\${DRILL_${name}_TLS_FLAGS:-}"
  nohup etcd --name "$name" --data-dir "$data" --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --listen-client-urls "$client" --advertise-client-urls "$client" $tls "$@" >>"$data.log" 2>&1 &
  started=$!
}

stop() { # PID
  kill "$1"
  tries=0
  while kill -0 "$1" 2>/dev/null; do
    tries=$((tries + 1))
    if [ "$tries" -eq 100 ]; then kill -9 "$1"; fi # a hanging member ignores other signals
    sleep 0.1
  done
}

answers() { # NAME
  eval "client=\$DRILL_${1}_CLIENT_URL"
  until etcdctl --endpoints "$client" endpoint health >/dev/null 2>&1; do sleep 0.2; done
}

survivor=
for m in $DRILL_MEMBERS; do
  eval "pid=\${DRILL_${m}_PID:-} client=\$DRILL_${m}_CLIENT_URL"
  if [ -z "$pid" ]; then continue; fi
  if etcdctl --endpoints "$client" endpoint status >/dev/null 2>&1; then survivor=$m; fi
  stop "$pid" # a hanging member would keep its ports
done
[ -n "$survivor" ] || { echo "no member responds, so restore a backup instead"; exit 1; }

echo "::step::force a new cluster from $survivor"
start "$survivor" --force-new-cluster
answers "$survivor"
stop "$started"
start "$survivor"
answers "$survivor"

eval "via=\$DRILL_${survivor}_CLIENT_URL cluster=$survivor=\$DRILL_${survivor}_PEER_URL"
for m in $DRILL_MEMBERS; do
  if [ "$m" = "$survivor" ]; then continue; fi
  echo "::step::add $m"
  eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL"
  if [ -d "$data" ]; then mv "$data" "$data.broken"; fi
  until etcdctl --endpoints "$via" member add "$m" --peer-urls "$peer"; do sleep 0.5; done
  cluster=$cluster,$m=$peer
  start "$m" --initial-cluster "$cluster" --initial-cluster-state existing
  answers "$m"
done
