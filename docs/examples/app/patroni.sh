#!/usr/bin/env bash
# Tests a PostgreSQL cluster of two Patroni nodes. It needs Debian's packages patroni, python3-etcd and postgresql.
#
#   etcd-drill rehearse --app ./patroni.sh --app-timeout 2m                      # fails: committed rows are lost
#   etcd-drill rehearse --app ./patroni.sh --app-timeout 2m --recovery replay    # passes
#
# The backup says that p0 is the leader. p1 then takes over, and commits rows while p0 is down. After the restore, p0 finds its old leader
# key and promotes itself, although it lacks those rows.
set -euo pipefail

address=${PG_ADDRESS:-127.0.0.1} # the nodes use the ports 27400 to 27403
bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
state=$DRILL_APP_DIR
rows=20
as_user=()
((EUID != 0)) || as_user=(setpriv --reuid nobody --regid nogroup --clear-groups) # PostgreSQL refuses to run as root

if [[ $1 == start ]]; then
  # The run directory is private, so the nodes need a directory elsewhere.
  ln -s "$(mktemp -d)" "$state/work"
  od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >"$state/work/password"
fi
work=$(readlink "$state/work")
PGPASSWORD=$(<"$work/password")
export PGPASSWORD PGCONNECT_TIMEOUT=5

sql() { "$bin/psql" -XAtq -h "$address" -p $((27400 + $1)) -U postgres -c "$2"; }
is_primary() { [[ $(sql "$1" 'select pg_is_in_recovery()') == f ]]; }
is_standby() { [[ $(sql "$1" 'select pg_is_in_recovery()') == t ]]; }
has_standby() { [[ -n $(sql "$1" "select 1 from pg_stat_replication where state = 'streaming'") ]]; }
await() { until "$@" 2>/dev/null; do sleep 1; done; }

configure() {
  local hosts=${ETCDCTL_ENDPOINTS//http:\/\//}
  cat >"$work/p$1.yml" <<YAML
scope: pg
name: p$1
restapi:
  listen: $address:$((27402 + $1))
  connect_address: $address:$((27402 + $1))
  authentication: {username: admin, password: "$PGPASSWORD"}
etcd3: {hosts: "$hosts"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 60, loop_wait: 2, retry_timeout: 10, postgresql: {use_pg_rewind: true}}
  initdb: [data-checksums, no-sync]
postgresql:
  listen: $address:$((27400 + $1))
  connect_address: $address:$((27400 + $1))
  data_dir: $work/p$1
  bin_dir: $bin
  pgpass: $work/p$1.pgpass
  pg_hba: [host all all 127.0.0.0/8 md5, host replication all 127.0.0.0/8 md5]
  basebackup: [{checkpoint: fast}, no-sync]
  parameters: {unix_socket_directories: "$work", shared_buffers: 16MB, fsync: "off"}
  authentication:
    superuser: {username: postgres, password: "$PGPASSWORD"}
    replication: {username: replicator, password: "$PGPASSWORD"}
YAML
}

start_node() {
  (cd "$work" && HOME=$work exec "${as_user[@]}" patroni "p$1.yml") >>"$state/p$1.log" 2>&1 &
  echo $! >"$state/p$1.pid"
}

stop_node() {
  [[ -e $state/p$1.pid ]] || return 0
  kill "$(<"$state/p$1.pid")" || true
  rm "$state/p$1.pid"
  await test ! -e "$work/p$1/postmaster.pid"
}

switch_over() {
  is_primary 1 && return
  patronictl -c "$work/p0.yml" failover pg --candidate p1 --force
  is_primary 1
}

case $1 in
start)
  command -v patroni >/dev/null || { echo 'Patroni is not installed' && exit 1; }
  configure 0
  configure 1
  ((EUID != 0)) || chown -R nobody "$work"
  start_node 0
  await sql 0 'create table orders (id int)'
  start_node 1
  await has_standby 0
  ;;
change)
  await switch_over
  await has_standby 1
  stop_node 0
  sql 1 "insert into orders select generate_series(1, $rows)"
  ;;
outage)
  await is_standby 1 # without etcd, the leader demotes itself
  start_node 0
  ;;
check)
  primaries=0
  for node in 0 1; do
    is_primary $node 2>/dev/null || continue
    primaries=$((primaries + 1))
    found=$(sql $node 'select count(*) from orders')
    echo "the primary p$node has $found of $rows committed rows"
    ((found == rows))
  done
  echo "primaries: $primaries"
  ((primaries == 1))
  ;;
stop)
  stop_node 0
  stop_node 1
  rm -rf "$work"
  ;;
esac
