package drill

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/apiserver"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// configMapsPerChange is the number of ConfigMaps for each kind of change after the backup: create, update and delete.
const configMapsPerChange = 10

// kubernetesRehearsal is the workflow in which a kube-apiserver, and a client that caches all its objects, keep running while their etcd
// cluster is lost and restored.
type kubernetesRehearsal struct {
	runState
	apiServer *report.APIServer // nil until the kube-apiserver has been checked
}

func (k *kubernetesRehearsal) run(ctx context.Context) error {
	if err := k.restoreUnderAPIServer(ctx); err != nil {
		return err
	}
	return k.verifyData(ctx)
}

// verifyData compares the restored members with the backup, and runs the checks that follow.
func (k *kubernetesRehearsal) verifyData(ctx context.Context) error {
	evidence := k.recovery.evidence(k.drill.required, k.recovery.identityAfterOutage())
	evidence.Witness = verify.BySource
	_, err := k.drill.restoreReading(k.recovery).readInto(ctx, &evidence)
	if err != nil {
		return err
	}
	evidence.Source.State = nil // the kube-apiserver may have changed leases since the restore
	k.drill.readVersions(ctx, k.recovery.Restored.Cluster, k.recovery.Plan.Version, &evidence)
	if k.verdict, err = k.drill.judge(evidence, Ledger{}); err != nil {
		return err
	}
	k.runUserCheck(ctx)
	return k.runCrashTest(ctx, generatedData)
}

func (k *kubernetesRehearsal) report(runErr error) Report {
	out := k.newReport(runErr)
	out.APIServer = k.apiServer
	return k.finishReport(out, runErr)
}

// restoreUnderAPIServer starts etcd and the kube-apiserver, changes objects after a backup, restores that backup, and checks what the
// kube-apiserver and its client then see. The kube-apiserver is stopped when it returns.
func (k *kubernetesRehearsal) restoreUnderAPIServer(ctx context.Context) (err error) {
	d := k.drill
	cluster, err := d.Start(ctx)
	if err != nil {
		return err
	}
	if err := d.events.Emit(EventAskingKubernetes, ""); err != nil {
		return err
	}
	opts := apiserver.Options{Server: d.spec.Kubernetes.Server, Encryption: d.spec.Kubernetes.Encryption}
	server, err := d.apiServerEnv().Start(ctx, cluster, opts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	if err := k.backUpAndChange(ctx, cluster, apiserver.ConfigMaps{Client: server.Client}); err != nil {
		return err
	}
	if _, err := server.Compare(ctx, cluster); err != nil {
		return fmt.Errorf("compare objects before the outage: %w", err)
	}
	if err := k.failAndRestore(ctx, cluster); err != nil {
		return err
	}
	if k.apiServer, err = server.Judge(collecting(ctx, "kubernetes"), k.recovery.Restored.Cluster); err != nil {
		return err
	}
	return errors.Join(server.Stop(), d.events.Emit(EventKubernetesAnswered, "%s", count(k.apiServer.Objects, "object")))
}

// backUpAndChange saves a snapshot, and then creates, updates and deletes ConfigMaps, so that the restore reverts each kind of change.
func (k *kubernetesRehearsal) backUpAndChange(ctx context.Context, cluster *harness.Cluster, configMaps apiserver.ConfigMaps) error {
	err := errors.Join(
		configMaps.Create(ctx, "changed", configMapsPerChange),
		configMaps.Create(ctx, "deleted", configMapsPerChange),
	)
	if err != nil {
		return err
	}
	if k.recovery.Source, err = k.drill.Backup(ctx, cluster); err != nil {
		return err
	}
	return errors.Join(
		configMaps.Create(ctx, "created", configMapsPerChange),
		configMaps.Update(ctx, "changed", configMapsPerChange),
		configMaps.Delete(ctx, "deleted", configMapsPerChange),
	)
}

// failAndRestore injects the fault and restores the cluster from the snapshot.
func (k *kubernetesRehearsal) failAndRestore(ctx context.Context, cluster *harness.Cluster) (err error) {
	d := k.drill
	rec := &k.recovery
	if rec.Outage, err = d.Inject(ctx, cluster, d.fault); err != nil {
		return err
	}
	return k.replaceCluster(ctx, rec.Outage, recovery.RouteRestore, k.planFromSpec)
}
