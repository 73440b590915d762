package etcdflag

import (
	"slices"
	"testing"
)

func TestWithoutConflicts(t *testing.T) {
	args := []string{"--snapshot-count=10", "-max-txn-ops", "5", "--compaction-batch-limit=3", "metrics"}
	kept := []string{"ETCD_QUOTA_BACKEND_BYTES=1", "ETCD_VERIFY=all", "ETCD_UNSUPPORTED_ARCH=arm64", "ETCD_METRICS=basic", "NAME=x"}
	removed := []string{
		"ETCD_SNAPSHOT_COUNT=5", "ETCD_MAX_TXN_OPS=", "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=1",
		"ETCD_DATA_DIR=/var/lib/etcd", "ETCD_WAL_DIR=/wal", "ETCD_CONFIG_FILE=/etcd.yaml", "ETCD_PEER_CERT_FILE=/peer.pem",
		"ETCDCTL_CACERT=/ca.pem", "ETCDUTL_DATA_DIR=/data",
	}
	if got := WithoutConflicts(slices.Concat(removed, kept), args); !slices.Equal(got, kept) {
		t.Errorf("got %q, want %q", got, kept)
	}
}
