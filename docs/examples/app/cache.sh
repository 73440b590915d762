#!/bin/sh
cache=$DRILL_APP_DIR/route

follow() { # the application: it reads a key, and then watches it
  while sleep 1; do
    revision=$(etcdctl get /route -w fields | sed -n 's/^"Revision" : //p')
    etcdctl get /route --rev "$revision" --print-value-only >"$cache.new" &&
      mv "$cache.new" "$cache" &&
      etcdctl watch /route --rev $((revision + 1)) >>"$cache"
  done
}

case $1 in
start)
  etcdctl put /route old || exit
  follow >"$DRILL_APP_DIR/log" 2>&1 &
  ;;
change) etcdctl put /route new ;;
check)
  route=$(etcdctl get /route --print-value-only) || exit
  echo "etcd has $route, the cache has $(tail -n 1 "$cache")"
  [ "$(tail -n 1 "$cache")" = "$route" ]
  ;;
esac
