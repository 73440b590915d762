#!/usr/bin/env bash
# Runs etcd's documented disaster recovery procedure without etcd-drill, as a baseline for the duration of a drill.
#
# Usage: IMAGE=… LOAD=… [KEYS=10000] [N=3] runbook.sh
# IMAGE is a container image with etcd, etcdctl and etcdutl in its PATH. LOAD is the binary built from ./bench/load.
# The script prints the name and duration of each step.
set -euo pipefail
: "${IMAGE:?}" "${LOAD:?}"
keys=${KEYS:-10000} n=${N:-3}
work=$(mktemp -d)
net=etcd-runbook-$$

cleanup() {
  for i in $(seq "$n"); do docker rm -f "$net-m$i" "$net-r$i" >/dev/null 2>&1 || true; done
  docker network rm "$net" >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap cleanup EXIT

begin=$EPOCHREALTIME last=$EPOCHREALTIME
# step NAME [END] prints the time since the last step.
step() {
  local now=${2:-$EPOCHREALTIME}
  printf '%-28s %6.2f s\n' "$1" "$(awk "BEGIN { print $now - $last }")"
  last=$now
}

# members PREFIX DATADIR FLAG… starts the containers PREFIX1 … PREFIXn, each with its own subdirectory of $work.
members() {
  local prefix=$1 data=$2
  shift 2
  for i in $(seq "$n"); do
    mkdir -p "$work/$prefix$i" # otherwise, the container engine creates it as root
    docker run -d --name "$net-$prefix$i" --network "$net" -v "$work/$prefix$i:/data" --user "$(id -u)" --entrypoint etcd "$IMAGE" \
      --name "m$i" --data-dir "$data" \
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$net-$prefix$i:2379" \
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$net-$prefix$i:2380" "$@" >/dev/null
  done
  until docker exec "$net-${prefix}1" etcdctl endpoint health >/dev/null 2>&1; do sleep 0.2; done
}

initial_cluster() {
  local list=""
  for i in $(seq "$n"); do list+="m$i=http://$net-$1$i:2380,"; done
  echo "${list%,}"
}

docker network create "$net" >/dev/null
members m /data/d --initial-cluster "$(initial_cluster m)" --initial-cluster-token first
step "cluster of $n up"

address=$(docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$net-m1")
"$LOAD" -endpoint "http://$address:2379" -keys "$keys" >/dev/null
step "load $keys keys"

for i in $(seq 2 "$n"); do docker kill "$net-m$i" >/dev/null; done
step "kill $((n - 1))"
outage_start=$last

docker exec "$net-m1" etcdctl snapshot save /data/snapshot.db >/dev/null 2>&1
step "snapshot save"

docker rm -f "$net-m1" >/dev/null
step "stop survivor"

for i in $(seq "$n"); do
  docker run --rm -v "$work:/w" --user "$(id -u)" --entrypoint etcdutl "$IMAGE" snapshot restore /w/m1/snapshot.db --name "m$i" --data-dir "/w/r$i" \
    --initial-cluster "$(initial_cluster r)" --initial-cluster-token second \
    --initial-advertise-peer-urls "http://$net-r$i:2380" >/dev/null 2>&1
done
step "restore $n members"

members r /data --initial-cluster "$(initial_cluster r)" --initial-cluster-token second
step "restored cluster up"
recovered=$last

docker exec "$net-r1" etcdctl get /k/ --prefix --count-only -w fields | grep -q "\"Count\" : $keys$"
step "count keys"
last=$outage_start
step RECOVERY "$recovered"
last=$begin
step TOTAL
