package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/k8s/apiserver"
)

// Show restores the backup of the spec and starts a kube-apiserver on it, whose clients can read and not write. It calls ready with the
// path of a kubeconfig, and returns when the context ends, or the kube-apiserver. Then it has removed everything, also Options.Folder.
func Show(ctx context.Context, spec Spec, opts Options, ready func(kubeconfig string)) (err error) {
	d, err := Open(ctx, spec, opts)
	if d == nil {
		return err
	}
	defer func() {
		err = errors.Join(err, d.Close(ctx))
		if d.folder.Exists() && !errors.Is(err, ErrNotEmpty) {
			err = errors.Join(err, os.RemoveAll(string(d.folder)))
		}
	}()
	if err != nil {
		return err
	}
	return d.show(ctx, ready)
}

func (d *Drill) show(ctx context.Context, ready func(kubeconfig string)) (err error) {
	d.command = "open"
	var p Recovery
	if p.backup, err = d.receive(ctx); err != nil {
		return err
	}
	if err = d.restoreReceived(ctx, &p); err != nil {
		return err
	}
	contents, err := d.reader().Source(ctx, p.Source, collect.SourceOf(p.Plan))
	if err != nil {
		return err
	}
	if err := d.events.Emit(EventAskingKubernetes, ""); err != nil {
		return err
	}
	asked, err := askedOf(*d.spec.UserBackup.Kubernetes, contents.Kubernetes)
	if err != nil {
		return err
	}
	cfg, _, err := d.apiServer().Config(ctx, p.Restored.Cluster, asked)
	if err != nil {
		return err
	}
	server, err := apiserver.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Stop()) }() // before its etcd
	if err := server.AwaitReady(ctx, apiserver.ReadyWithin); err != nil {
		return err
	}
	config, err := server.Kubeconfig()
	if err != nil {
		return err
	}
	path := filepath.Join(string(d.folder), "kubeconfig")
	if err := os.WriteFile(path, config, 0o600); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	ready(path)
	return server.Wait(ctx)
}
