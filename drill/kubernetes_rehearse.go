package drill

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/k8s/apiserver"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// perKind is how many ConfigMaps are created, changed and deleted after the backup.
const perKind = 10

// rehearseKubernetes has a kube-apiserver, and a client that caches all its objects, run on while their etcd is lost and restored.
func (d *Drill) rehearseKubernetes(ctx context.Context) (r rehearsal, err error) {
	p := &r.recovery
	old, err := d.Start(ctx)
	if err != nil {
		return r, err
	}
	if err := d.events.Emit(EventAskingKubernetes, ""); err != nil {
		return r, err
	}
	k, err := d.apiServer().Start(ctx, old, apiserver.Options{Server: d.spec.Kubernetes.Server, Encryption: d.spec.Kubernetes.Encryption})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, k.Stop()) }()
	maps := apiserver.ConfigMaps{Client: k.Client}
	if err := errors.Join(maps.Create(ctx, "changed", perKind), maps.Create(ctx, "deleted", perKind)); err != nil {
		return r, err
	}
	if p.Source, err = d.Backup(ctx, old); err != nil {
		return r, err
	}
	err = errors.Join(maps.Create(ctx, "created", perKind), maps.Change(ctx, "changed", perKind), maps.Delete(ctx, "deleted", perKind))
	if err != nil {
		return r, err
	}
	if _, err := k.Compare(ctx, old); err != nil {
		return r, fmt.Errorf("before the disaster: %w", err)
	}
	if p.Outage, err = d.Inject(ctx, old, d.fault); err != nil {
		return r, err
	}
	if p.Down, err = d.StopAll(ctx, p.Outage); err != nil {
		return r, err
	}
	if p.Plan, err = d.Plan(p.Source, p.Down, identity.FreshToken()); err != nil {
		return r, err
	}
	if p.Restored, err = d.Follow(ctx, p.Plan, p.Down.Cluster); err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	if r.apiServer, err = k.Judge(ctx, p.Restored.Cluster); err != nil {
		return r, err
	}
	if err := errors.Join(k.Stop(), d.events.Emit(EventKubernetesAnswered, "%d objects", r.apiServer.Objects)); err != nil {
		return r, err
	}
	evidence := p.evidence()
	evidence.Witness = verify.BySource
	if err := d.gather(ctx, *p, p.readAt(), &evidence); err != nil {
		return r, err
	}
	evidence.Source.State = nil // the kube-apiserver may have changed leases since the restore
	r.verdict, err = d.judge(evidence, Ledger{})
	return r, err
}
