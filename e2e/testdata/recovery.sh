# The parts of the backup and restore commands in own_verdicts_test.go. $SHARED is a directory that all calls share.
save() { etcdctl --endpoints "${DRILL_ENDPOINTS%%,*}" snapshot save "${1:-$DRILL_STORE/etcd.db}"; }
snapshot=${DRILL_BACKUP:-${DRILL_STORE:-}/etcd.db}
revision() { etcdutl snapshot status "$1" | cut -d, -f2; }

# restore FLAG... restores one member from $snapshot.
restore() {
  etcdutl snapshot restore "$snapshot" --data-dir "$DRILL_DATA_DIR" --name "$DRILL_NAME" --initial-cluster-token "$DRILL_TOKEN" \
    --initial-advertise-peer-urls "$DRILL_PEER_URL" --initial-cluster "$DRILL_INITIAL_CLUSTER" "$@"
}

# seed FLAG... restores only the first member, as a cluster of one.
seed() { [ "$DRILL_NAME" != "${DRILL_INITIAL_CLUSTER%%=*}" ] || restore --initial-cluster "$DRILL_NAME=$DRILL_PEER_URL" "$@"; }

# with_urls URL restores a member with peer URLs of its own. In URL, \1 is the member's number.
with_urls() {
  own() { echo "$1" | sed -E "s|m([0-9])=[^,]*|m\\1=$url|g"; }
  url=$1
  DRILL_PEER_URL=$(own "$DRILL_NAME=" | cut -d= -f2) DRILL_INITIAL_CLUSTER=$(own "$DRILL_INITIAL_CLUSTER")
  restore
}
