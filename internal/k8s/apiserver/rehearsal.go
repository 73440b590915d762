package apiserver

import (
	"context"
	"errors"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Running is a kube-apiserver that clients can write to, with a client that caches its objects.
type Running struct {
	*Server
	version   string
	ready     time.Duration
	cache     *Cache
	resources []Resource
}

// Stop ends both, before their etcd is stopped.
func (r *Running) Stop() (err error) {
	if r.cache != nil {
		err = r.cache.Close()
	}
	return errors.Join(err, r.Server.Stop())
}

// Start starts both on the cluster.
func (p Env) Start(ctx context.Context, cluster *harness.Cluster, asked Options) (_ *Running, err error) {
	cfg, version, err := p.Config(ctx, cluster, asked)
	if err != nil {
		return nil, err
	}
	cfg.Writable = true
	began := time.Now()
	r := &Running{version: version}
	if r.Server, err = Start(ctx, cfg); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Stop())
		}
	}()
	if err := r.AwaitReady(ctx, ReadyWithin); err != nil {
		return nil, err
	}
	r.ready = time.Since(began)
	if err := (ConfigMaps{Client: r.Client}).AwaitNamespace(ctx); err != nil {
		return nil, err
	}
	resources, err := r.Resources(ctx)
	if err != nil {
		return nil, err
	}
	r.resources = Steady(resources)
	r.cache, err = r.Cache(ctx, r.resources)
	return r, err
}

const (
	// healWithin bounds the time until a kube-apiserver and its clients show what the restored etcd holds.
	healWithin = 90 * time.Second
	// staleFor is how long a kube-apiserver that is ahead of its etcd may stay so. With a bumped revision it is never ahead.
	staleFor = 15 * time.Second
)

// errDiffers marks a comparison that found differences.
var errDiffers = errors.New("kube-apiserver, its client and etcd do not hold the same")

// Compare waits until the server and the client hold what the cluster holds. If they never do, it returns the last comparison beside
// errDiffers.
func (r *Running) Compare(ctx context.Context, cluster *harness.Cluster) (held Held, err error) {
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return held, err
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	began := time.Now()
	condition := await.Condition{Name: "the same objects everywhere", Interval: time.Second, Timeout: healWithin}
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		now, err := r.cache.Compare(ctx, clientv3.KV(client), DefaultPrefix, r.resources)
		if err != nil {
			return err
		}
		held = now
		switch {
		case held.Equal():
			return nil
		case held.Ahead && time.Since(began) > staleFor:
			return await.Permanent(errDiffers)
		}
		return errDiffers
	})
	return held, err
}

// Judge says which objects the kube-apiserver and its client hold in another state than the restored cluster.
func (r *Running) Judge(ctx context.Context, cluster *harness.Cluster) (*report.APIServer, error) {
	held, err := r.Compare(ctx, cluster)
	if err != nil && (!errors.Is(err, errDiffers) || context.Cause(ctx) != nil) {
		return nil, err
	}
	result := &report.APIServer{Version: r.version, Ready: r.ready, Objects: held.Listed.Same, After: &report.AfterRestore{
		Lost: namesOf(held.Listed.Lost), Old: namesOf(held.Listed.Changed), Cached: differences(held.Cached),
	}}
	for _, key := range held.Listed.Missing {
		namespace, name := key.Place()
		result.After.Hidden = append(result.After.Hidden, kubediff.Object{Resource: key.Resource(), Namespace: namespace, Name: name}.String())
	}
	slices.Sort(result.After.Hidden)
	return result, nil
}

func differences(c kubediff.Comparison) int { return len(c.Lost) + len(c.Changed) + len(c.Missing) }

func namesOf(objects []kubediff.Object) (names []string) {
	for _, object := range objects {
		names = append(names, object.String())
	}
	return names
}
