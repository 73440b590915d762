#!/bin/sh
# Runs an etcd cluster in containers. IMAGE contains etcd, etcdctl and etcdutl, NAME is the prefix of all resource names, and ADDRESSES
# lists the host and port of members 1 to 3.
set -eu

run() { # COMMAND ARGUMENTS…, with the cluster's network and volume
  program=$1
  shift
  docker run --rm --user 0 --network "$NAME" --volume "$NAME:/data" --entrypoint "$program" "$IMAGE" "$@"
}

initial="1=http://$NAME-1:2380,2=http://$NAME-2:2380,3=http://$NAME-3:2380"

start() { # GENERATION
  for m in 1 2 3; do
    address=$(echo "$ADDRESSES" | cut -d' ' -f$m)
    docker run --detach --name "$NAME-$m" --user 0 --network "$NAME" --volume "$NAME:/data" --publish "$address:2379" \
      --entrypoint etcd "$IMAGE" --name $m --data-dir "/data/$1-$m" --listen-client-urls http://0.0.0.0:2379 \
      --advertise-client-urls "http://$address" --listen-peer-urls http://0.0.0.0:2380 \
      --initial-advertise-peer-urls "http://$NAME-$m:2380" --initial-cluster "$initial" --initial-cluster-token "$1"
  done
}

case $1 in
up)
  docker network create "$NAME"
  docker volume create "$NAME"
  start first
  ;;
lose-and-restore)
  docker kill "$NAME-1" "$NAME-2"
  sleep 5
  run etcdctl --endpoints "http://$NAME-3:2379" snapshot save /data/snapshot.db
  docker rm --force "$NAME-1" "$NAME-2" "$NAME-3"
  for m in 1 2 3; do
    run etcdutl snapshot restore /data/snapshot.db --name $m --data-dir "/data/second-$m" --initial-cluster "$initial" \
      --initial-cluster-token second --initial-advertise-peer-urls "http://$NAME-$m:2380"
  done
  start second
  ;;
down)
  docker rm --force "$NAME-1" "$NAME-2" "$NAME-3"
  docker network rm "$NAME"
  docker volume rm "$NAME"
  ;;
esac
