//go:build integration

package drilltest_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// startSingle starts one member as a local process, and connects to it.
func startSingle(t *testing.T, spec drill.Spec) (*drilltest.Cluster, *clientv3.Client, *fatalRecorder) {
	t.Helper()
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	t.Setenv("ETCD_DRILL_STATE_DIR", t.TempDir())
	spec.Members = 1
	recorder := &fatalRecorder{TB: t}
	etcd := drilltest.Start(recorder, spec)
	config := etcd.Config()
	config.Logger = zap.NewNop()
	client := value(clientv3.New(config))
	t.Cleanup(func() { _ = client.Close() })
	return etcd, client, recorder
}

func TestSeveralBackupsAndRestores(t *testing.T) {
	spec := drill.DefaultSpec()
	spec.TLS = true
	etcd, client, recorder := startSingle(t, spec)
	ctx := t.Context()
	endpoints := etcd.Config().Endpoints
	lease := clientv3.WithLease(value(client.Grant(ctx, 3600)).ID)
	empty := etcd.Backup()
	value(client.Put(ctx, "back", "1", lease))
	value(client.Put(ctx, "changed", "1", lease))
	second := etcd.Backup()
	value(client.Delete(ctx, "back"))
	value(client.Put(ctx, "changed", "2", lease))
	highest := value(client.Put(ctx, "vanished", "2", lease)).Header.Revision

	for _, c := range []struct {
		backup         recovery.Source
		keys, revision int64
	}{{second, 2, 3}, {empty, 0, 1}} {
		etcd.Inject(faults.Kill(faults.All))
		etcd.Restore(c.backup)
		all := value(client.Get(ctx, "", clientv3.WithPrefix()))
		revisions := fmt.Sprintf("revision %d before the fault, %d in the backup, %d after the recovery",
			highest, c.revision, all.Header.Revision)
		if !slices.Contains(recorder.logged, revisions) {
			t.Errorf("%q is missing from the log %q", revisions, recorder.logged)
		}
		if all.Count != c.keys || all.Header.Revision < highest+recovery.UsualBump {
			t.Errorf("got %v at revision %d, want %d keys and a bump above revision %d", all.Kvs, all.Header.Revision, c.keys, highest)
		}
		highest = all.Header.Revision
	}
	for _, line := range []string{`1 leased key came back: "back"`, `1 leased key vanished: "vanished"`, `1 leased key changed: "changed"`} {
		if !slices.Contains(recorder.logged, line) {
			t.Errorf("%s is missing from the log %q", line, recorder.logged)
		}
	}
	advertised := value(client.MemberList(ctx)).Members[0].ClientURLs
	if now := etcd.Config().Endpoints; !slices.Equal(now, endpoints) || !slices.Equal(advertised, endpoints) {
		t.Errorf("got the endpoints %v and the advertised URLs %v, want %v", now, advertised, endpoints)
	}
}

func TestSabotagedRestoreFailsTest(t *testing.T) {
	spec := drill.DefaultSpec()
	spec.Etcd = t.TempDir()
	if err := linked.Etcd().Install(filepath.Join(spec.Etcd, "real")); err != nil {
		t.Fatal(err)
	}
	etcdtest.SabotageRestore(t, spec.Etcd, "good-value", "evil-value")
	etcd, client, _ := startSingle(t, spec)
	value(client.Put(t.Context(), "/route", "good-value"))
	backup := etcd.Backup()

	requireFailure(t, "Call Inject first", etcd.Heal)
	etcd.Inject(faults.Kill(faults.All))
	requireFailure(t, "no member is running", func() { etcd.Backup() })
	requireFailure(t, "no backup specified", func() { etcd.Restore(recovery.Source{}) })

	requireFailure(t, `"/route" on member m1`, func() { etcd.Restore(backup) })
}
