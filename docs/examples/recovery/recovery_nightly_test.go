//go:build integration && nightly

package recovery_test

import (
	"context"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	clientsnapshot "go.etcd.io/etcd/client/v3/snapshot"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestRecoveryCode(t *testing.T) {
	for name, spec := range drilltest.RecoveryScenarios() {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // unless your code uses fixed ports or files
			drilltest.RunRecovery(t, spec, save, restore)
		})
	}
}

func save(ctx context.Context, member clientv3.Config, dir string) error {
	_, err := clientsnapshot.SaveWithVersion(ctx, zap.NewNop(), member, filepath.Join(dir, "etcd.db"))
	return err
}

func restore(_ context.Context, r drilltest.RestoreRequest) error {
	return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath:        filepath.Join(r.Backup, "etcd.db"),
		OutputDataDir:       r.DataDir,
		OutputWALDir:        r.WALDir,
		Name:                r.Name,
		PeerURLs:            []string{r.PeerURL},
		InitialCluster:      r.InitialCluster,
		InitialClusterToken: r.Token,
		RevisionBump:        r.Bump,
		MarkCompacted:       r.Bump > 0,
	})
}
