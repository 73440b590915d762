package drilltest

import (
	"context"
	"errors"
	"os"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/application"
	drillspec "github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Cluster is an etcd cluster that can fail and recover any number of times. It has only the keys that your application writes or, after
// StartWorkload, those of etcd-drill's workload.
//
// A method that fails ends the test, so call the methods from the test's goroutine.
type Cluster struct {
	t       testing.TB
	cluster fixture
	root    harness.Login

	keys   int           // for StartWorkload
	loaded bool          // StartWorkload has been called
	result *drill.Report // nil before the scenario has ended
}

// fixture is the result of Drill.StartForApplication.
type fixture = application.Fixture[*drill.Outage]

// Start starts a cluster, and removes it when the test ends. The environment variables are the same as for Run, but the members cannot run
// on Kubernetes.
//
// The spec describes the cluster. Its recovery method is ignored, and so is its workload unless you call StartWorkload. To inject a disk
// or network fault, also set Spec.Fault to that fault, because the runtime must support it and the members must be started for it.
// Separate several with commas.
func Start(t testing.TB, spec drill.Spec) *Cluster {
	t.Helper()
	if field := spec.FieldWithoutApplication(); field != "" {
		t.Fatalf("drilltest.Start does not support Spec.%s. Leave it unset, or use drilltest.Run", field)
	}
	if err := application.CheckRuntime(os.Getenv("ETCD_DRILL_RUNTIME")); err != nil {
		t.Fatal(err)
	}
	d := open(t, drillspec.ForApplicationTest(spec), drill.KeepNone)
	cluster, err := d.StartForApplication(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{t: t, cluster: cluster.(fixture), root: d.Root(), keys: spec.Keys}
	c.cluster.SetTitle(t.Name())
	t.Cleanup(func() {
		if c.result != nil {
			return
		}
		if err := c.cluster.Abandon(context.Background()); err != nil { // the test's context has been canceled
			t.Error(err)
		}
	})
	return c
}

// Config returns the configuration for a client. It stays valid across restarts and restores. With Spec.Auth, it logs in as root with a
// password.
func (c *Cluster) Config() clientv3.Config {
	c.t.Helper()
	endpoints, tlsConfig, err := c.cluster.Access()
	c.must("Config", err)
	return clientv3.Config{Endpoints: endpoints, TLS: tlsConfig, Username: c.root.User, Password: c.root.Password}
}

// Backup saves a snapshot that has every write that was acknowledged so far. During an outage, it saves the most recent survivor's data.
func (c *Cluster) Backup() recovery.Source {
	c.t.Helper()
	backup, err := c.cluster.Backup(c.context())
	c.must("Backup", err)
	return backup
}

// CopyDB stops the survivors of an outage, and copies one member's database file. The file of a killed member lacks its latest writes.
func (c *Cluster) CopyDB() recovery.Source {
	c.t.Helper()
	backup, err := c.cluster.CopyDB(c.context())
	c.must("CopyDB", err)
	return backup
}

// Inject injects a fault, and returns when its effect on quorum has been observed. The fault stays in effect, alongside later ones, until
// Heal or Restore.
func (c *Cluster) Inject(fault faults.Fault) {
	c.t.Helper()
	c.must("Inject", c.cluster.Inject(c.context(), fault))
}

// Outage returns the members that the last fault has hit, and whether the cluster then had quorum. If Do injected that fault, Outage first
// observes the quorum. It returns nil after a step that may have changed it. The matchers HaveLostQuorum and HaveKeptQuorum call Outage.
func (c *Cluster) Outage() *drill.Outage {
	c.t.Helper()
	outage, err := c.cluster.LastOutage(c.t.Context())
	c.must("Outage", err)
	return outage
}

// Heal ends all faults without a restore, and replaces a minority that has lost its data. It fails the test unless the cluster has the same
// ID, its members agree, and its revision is no lower than before the fault. The application's requests wait until then if quorum was lost,
// or if its compactions prevent the comparison. The workload's data is verified later, when its history ends.
func (c *Cluster) Heal() {
	c.t.Helper()
	result, err := c.cluster.Heal(c.context())
	c.logRecovery("Heal", result, err)
}

// Restore ends all faults, and restores every member from the backup. It fails the test unless the members have exactly the
// backup's data, the cluster ID is new, and an old member cannot join. The application's requests wait until then. The leased keys that
// came back, vanished or changed are logged.
//
// Like the restore command, it bumps the revision above every revision that clients have seen. Spec.BumpRevision sets a different bump.
func (c *Cluster) Restore(backup recovery.Source) {
	c.t.Helper()
	result, err := c.cluster.Restore(c.context(), backup, true)
	c.logRecovery("Restore", result, err)
}

// RestoreWithoutBump is like Restore, but the revision goes back to the backup's, as it does with etcdutl's defaults.
func (c *Cluster) RestoreWithoutBump(backup recovery.Source) {
	c.t.Helper()
	result, err := c.cluster.Restore(c.context(), backup, false)
	c.logRecovery("RestoreWithoutBump", result, err)
}

func (c *Cluster) must(method string, err error) {
	c.t.Helper()
	switch {
	case err == nil:
	case c.result == nil && !errors.Is(err, drill.ErrUsage):
		c.t.Fatalf("%s: %s", method, c.finish(err))
	default:
		c.t.Fatalf("%s: %v", method, err)
	}
}

func (c *Cluster) logRecovery(method string, result application.Recovery, err error) {
	c.t.Helper()
	c.must(method, err)
	for _, line := range result.Leased.Lines() {
		c.t.Log(line)
	}
}
