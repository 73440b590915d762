package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// extent says what a removal covers.
type extent int

const (
	everything extent = iota
	allButVolumes
)

// remove removes what carries the run's label and returns how many things are gone. It repeats until nothing is
// left, because the engine briefly refuses to remove what another request is removing, and networks whose last container
// is still ending.
func (r *Runtime) remove(ctx context.Context, runID string, what extent) (int, error) {
	var removed atomic.Int64
	found := client.Filters{}.Add("label", labelRun+"="+runID)
	condition := await.Condition{Name: "the removal of run " + runID, Interval: 100 * time.Millisecond, Timeout: 30 * time.Second}
	err := await.Until(ctx, condition, func(ctx context.Context) error {
		var errs []error
		for _, sweep := range r.sweeps(found, what) {
			errs = append(errs, sweep.all(ctx, &removed))
		}
		err := errors.Join(errs...)
		if client.IsErrConnectionFailed(err) {
			return await.Permanent(err)
		}
		return err
	})
	return int(removed.Load()), err
}

// Left names what still carries the run's label, as "kind name".
func (r *Runtime) Left(ctx context.Context, runID string) ([]string, error) {
	found := client.Filters{}.Add("label", labelRun+"="+runID)
	var left []string
	for _, sweep := range r.sweeps(found, everything) {
		items, err := sweep.list(ctx)
		if err != nil {
			return nil, fmt.Errorf("list %ss of run %s: %w", sweep.kind, runID, err)
		}
		for _, item := range items {
			left = append(left, sweep.kind+" "+item.name)
		}
	}
	return left, nil
}

// Traces returns everything on the engine that carries the label of a run.
func (r *Runtime) Traces(ctx context.Context) ([]harness.Trace, error) {
	var traces []harness.Trace
	for _, sweep := range r.sweeps(client.Filters{}.Add("label", labelRun), everything) {
		items, err := sweep.list(ctx)
		if err != nil {
			return nil, fmt.Errorf("list %ss of all runs: %w", sweep.kind, err)
		}
		for _, item := range items {
			traces = append(traces, harness.Trace{RunID: item.labels[labelRun], WorkDir: item.labels[labelWork], Made: item.made})
		}
	}
	return traces, nil
}

// labelled is something on the engine with labels.
type labelled struct {
	id, name string
	labels   map[string]string
	made     time.Time
}

// sweep lists and removes the things of one kind.
type sweep struct {
	kind   string
	list   func(ctx context.Context) ([]labelled, error)
	remove func(ctx context.Context, id string) error
}

// all removes in parallel. What is gone already is no error.
func (s sweep) all(ctx context.Context, removed *atomic.Int64) error {
	items, err := s.list(ctx)
	if err != nil {
		return fmt.Errorf("list %ss: %w", s.kind, err)
	}
	errs := make([]error, len(items))
	var work sync.WaitGroup
	for i, item := range items {
		work.Go(func() {
			switch err := s.remove(ctx, item.id); {
			case err == nil:
				removed.Add(1)
			case !errdefs.IsNotFound(err):
				errs[i] = fmt.Errorf("remove %s %s: %w", s.kind, item.name, err)
			}
		})
	}
	work.Wait()
	return errors.Join(errs...)
}

// sweeps returns the kinds in the order in which they can be removed.
func (r *Runtime) sweeps(found client.Filters, what extent) []sweep {
	sweeps := []sweep{r.containers(found), r.networks(found)}
	if what == everything {
		sweeps = append(sweeps, r.volumes(found))
	}
	return sweeps
}

func (r *Runtime) containers(found client.Filters) sweep {
	return sweep{
		kind: "container",
		list: func(ctx context.Context) (items []labelled, err error) {
			listed, err := r.engine.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: found})
			for _, item := range listed.Items {
				name := strings.TrimPrefix(strings.Join(item.Names, " "), "/")
				items = append(items, labelled{item.ID, cmp.Or(name, item.ID), item.Labels, time.Unix(item.Created, 0)})
			}
			return items, err
		},
		remove: func(ctx context.Context, id string) error {
			_, err := r.engine.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
			return err
		},
	}
}

func (r *Runtime) networks(found client.Filters) sweep {
	return sweep{
		kind: "network",
		list: func(ctx context.Context) (items []labelled, err error) {
			listed, err := r.engine.NetworkList(ctx, client.NetworkListOptions{Filters: found})
			for _, item := range listed.Items {
				items = append(items, labelled{item.ID, item.Name, item.Labels, item.Created})
			}
			return items, err
		},
		remove: func(ctx context.Context, id string) error {
			if _, err := r.engine.NetworkRemove(ctx, id, client.NetworkRemoveOptions{}); err != nil {
				return errors.Join(err, r.vacate(ctx, id)) // the next try removes it
			}
			return nil
		},
	}
}

func (r *Runtime) volumes(found client.Filters) sweep {
	return sweep{
		kind: "volume",
		list: func(ctx context.Context) (items []labelled, err error) {
			listed, err := r.engine.VolumeList(ctx, client.VolumeListOptions{Filters: found})
			for _, item := range listed.Items {
				made, _ := time.Parse(time.RFC3339, item.CreatedAt) // an engine need not tell
				items = append(items, labelled{item.Name, item.Name, item.Labels, made})
			}
			return items, err
		},
		remove: func(ctx context.Context, name string) error {
			_, err := r.engine.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
			return err
		},
	}
}
