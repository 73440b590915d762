#!/bin/sh
# restore.sh MISTAKE: restores the newest backup from save.sh, optionally with a mistake that a real backup tool has made.
set -eu
mistake=${1:-none}

token=restored-$(date +%s)-$$
[ "$mistake" = same-token ] && token=restored
new=$token
[ "$mistake" = keep-directory ] && new=restored

for m in $DRILL_MEMBERS; do
  eval "pid=\${DRILL_${m}_PID:-}"
  if [ -n "$pid" ] && [ "$mistake" != old-runs ]; then
    kill -9 "$pid"
    while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  fi
done

restore() { # BACKUP
  for m in $DRILL_MEMBERS; do
    eval "data=\$DRILL_${m}_DATA_DIR peer=\$DRILL_${m}_PEER_URL"
    if [ "$mistake" = keep-directory ] && [ -d "$data-$new" ]; then continue; fi # it was restored before
    rm -rf "$data-$new"
    set -- "$1" --data-dir "$data-$new" --initial-cluster-token "$token"
    [ "$mistake" = no-initial-cluster ] ||
      set -- "$@" --name "$m" --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-advertise-peer-urls "$peer"
    [ "$mistake" = no-checksum ] && set -- "$@" --skip-hash-check
    [ "$mistake" = bumped ] && set -- "$@" --bump-revision 1000000000 --mark-compacted
    etcdutl snapshot restore "$@" || return 1
  done
}

order=-t
[ "$mistake" = oldest ] && order=-tr
for backup in $(ls $order "$DRILL_STORE"/*.db); do
  [ "$mistake" = nothing ] && break
  if restore "$backup"; then break; fi
done

for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR flags=\$DRILL_${m}_FLAGS"
  nohup etcd --data-dir "$data-$new" $flags >"$data.log" 2>&1 &
done
