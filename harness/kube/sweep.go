package kube

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	closeWithin = 2 * time.Minute
	claims      = "persistentvolumeclaims"
	namespaces  = "namespaces"
)

// kinds are those of what runs make, in the order in which they are removed.
func kinds() []string { return []string{"pods", "services", claims, namespaces} }

// resource is something on the cluster that carries the label of a run.
type resource struct {
	kind string
	metadata
}

func (t resource) String() string {
	return strings.TrimSuffix(t.kind, "s") + " " + t.Namespace + "/" + t.Name
}

// labelled returns what a selector finds: in the namespace that was given, and else in all in which this user may look. A namespace that
// is being removed is as good as gone: Kubernetes waits for seconds before it does it.
func (r *Runtime) labelled(ctx context.Context, selector string) (all []resource, err error) {
	for _, kind := range kinds() {
		if kind == namespaces && r.cfg.Namespace != "" {
			continue
		}
		var found struct{ Items []struct{ Metadata metadata } }
		if err := r.list(ctx, r.cfg.Namespace, kind, selector, &found); err != nil {
			return nil, fmt.Errorf("list %s: %w", kind, err)
		}
		for _, item := range found.Items {
			if kind != namespaces || item.Metadata.DeletionTimestamp == nil {
				all = append(all, resource{kind, item.Metadata})
			}
		}
	}
	return all, nil
}

// remove removes what carries the run's label, returns when it is gone, and tells how many things that were.
func (r *Runtime) remove(ctx context.Context, runID string) (removed int, err error) {
	cordoned := r.uncordon(ctx, runID)
	condition := await.Condition{Name: "the removal of run " + runID, Interval: 100 * time.Millisecond, Timeout: time.Minute}
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		found, err := r.labelled(ctx, labelRun+"="+runID)
		if err != nil {
			return err
		}
		var left []error
		for _, one := range found {
			if one.DeletionTimestamp == nil {
				removed++
			}
			err := r.delete(ctx, one.Namespace, one.kind, one.Name)
			if !isNotFound(err) && (err != nil || one.kind != namespaces) {
				left = append(left, errors.Join(fmt.Errorf("%s is still there", one), err))
			}
		}
		return errors.Join(left...)
	})
	return removed, errors.Join(err, cordoned)
}

// runID is the form of the ID of a run. Other IDs are refused, because the ID becomes a part of a selector.
var runID = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// Sweep removes the pods, services, volumes and namespaces that carry the run's ID.
func (r *Runtime) Sweep(ctx context.Context, id string) (int, error) {
	if !runID.MatchString(id) {
		return 0, fmt.Errorf("sweep: %q is not the ID of a run", id)
	}
	removed, err := r.remove(ctx, id)
	if err != nil {
		return removed, fmt.Errorf("sweep run %s: %w", id, err)
	}
	return removed, nil
}

// Left names what still carries the run's ID, as "kind name".
func (r *Runtime) Left(ctx context.Context, id string) ([]string, error) {
	found, err := r.labelled(ctx, labelRun+"="+id)
	var left []string
	for _, one := range found {
		left = append(left, one.String())
	}
	return left, err
}

// Traces returns what carries the ID of any run.
func (r *Runtime) Traces(ctx context.Context) ([]harness.Trace, error) {
	found, err := r.labelled(ctx, labelRun)
	var traces []harness.Trace
	for _, one := range found {
		traces = append(traces, harness.Trace{
			RunID: one.Labels[labelRun], WorkDir: one.Annotations[annotationWork], Made: one.CreationTimestamp,
		})
	}
	return traces, err
}
