timeout=${ETCD_DRILL_WAIT:-300}
[[ $timeout =~ ^(0|[1-9][0-9]*)$ ]] ||
  fail 'ETCD_DRILL_WAIT must be a number of seconds.'
wait_for() { # SECONDS DESCRIPTION COMMAND
  local deadline=$((SECONDS + $1))
  "$3" && return
  echo "Waiting up to $1 seconds for $2."
  until "$3"; do
    ((SECONDS < deadline)) || return 1
    sleep 1
  done
}

# If etcdutl or etcdctl is not installed, the copy in etcd-drill is used.
find_tool() {
  type -P "$1" || type -P etcd-drill || { [[ -O $drill ]] && echo "$drill"; }
}
etcdutl() (exec -a etcdutl "$(find_tool etcdutl)" "$@")
etcdctl() (exec -a etcdctl "$(find_tool etcdctl)" "$@")

host_of() { sed -E 's#^[a-z]+://\[?##; s#\]?:[0-9]+$##' <<<"$1"; }
is_local() { # URL
  local host own address
  host=$(host_of "$1")
  own=$(ip -o address | awk '{ sub("/.*", "", $4); print $4 }'; hostname -I)
  for address in "$host" $(getent ahosts "$host" | awk '{ print $1 }'); do
    [[ $address =~ ^127\.[0-9.]+$ || $address == ::1 ]] && return
    [[ " ${own//$'\n'/ } " == *" $address "* ]] && return
  done
  return 1
} 2>/dev/null

database_is_locked() {
  local db=$data_dir/member/snap/db
  [[ -e $db ]] && ! flock -n -s "$db" true
}

# A running etcd locks its database. It also listens on its peer URL, even if
# the database has been moved or deleted.
etcd_is_running() {
  database_is_locked && return
  is_local "$peer_url" &&
    (: <"/dev/tcp/$(host_of "$peer_url")/${peer_url##*:}") 2>/dev/null
}
etcd_is_stopped() { ! etcd_is_running; }

# The staging directory stays after its data has been moved into place.
is_restored() { [[ -d $staging && ! -e $staging/member ]]; }
