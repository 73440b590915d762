package drill

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// WithCollectorHook returns a context in which each collector of evidence runs with the context that hook returns.
func WithCollectorHook(ctx context.Context, hook func(ctx context.Context, name string) context.Context) context.Context {
	return context.WithValue(ctx, collectorHookKey{}, collectorHook(hook))
}

// RehearseWithoutAPIServer is like Rehearse for a Kubernetes rehearsal, on a machine that has no kube-apiserver.
func RehearseWithoutAPIServer(ctx context.Context, spec Spec, opts Options) (Report, error) {
	d, err := open(ctx, spec, opts)
	if d == nil {
		return Report{}, err
	}
	return d.execute(ctx, withoutAPIServer{kubernetesRehearsal: newWorkflow(d).(*kubernetesRehearsal)}, err)
}

// withoutAPIServer replaces the kube-apiserver with a single write and a given result. The rest of the workflow is unchanged.
type withoutAPIServer struct{ *kubernetesRehearsal }

func (k withoutAPIServer) run(ctx context.Context) error {
	cluster, err := k.drill.Start(ctx)
	if err != nil {
		return err
	}
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // every request has completed
	if _, err := client.Put(ctx, "/registry/configmaps/default/a", "{}"); err != nil {
		return err
	}
	if k.recovery.Source, err = k.drill.Backup(ctx, cluster); err != nil {
		return err
	}
	if err := k.failAndRestore(ctx, cluster); err != nil {
		return err
	}
	if collecting(ctx, "kubernetes").Err() == nil { // otherwise the result is dropped without an error
		k.apiServer = &report.APIServer{
			Objects: 3,
			Groups:  []verify.APIGroup{{Name: "apps", Objects: 1}, {Name: "core", Objects: 2}},
			After:   &report.AfterRestore{},
		}
	}
	return k.verifyData(ctx)
}

// Steps is a cluster with a workload, to which a test sends single steps.
type Steps struct{ fixture *fixture }

// StartSteps starts the cluster and the workload.
func (d *Drill) StartSteps(ctx context.Context) (Steps, error) {
	cluster, err := d.StartForApplication(ctx)
	if err != nil {
		return Steps{}, err
	}
	f := cluster.(*fixture)
	return Steps{fixture: f}, f.StartWorkload(context.WithoutCancel(ctx), d.spec.Keys)
}

// Compares runs a step, and reports whether it has compared all state of the members.
func (s Steps) Compares(ctx context.Context, step string) (compared bool, err error) {
	_, err = s.fixture.Do(WithCollectorHook(ctx, func(ctx context.Context, name string) context.Context {
		compared = compared || name == "states"
		return ctx
	}), step)
	return compared, err
}

// RunUnchecked runs a step even if the model rejects it, and returns both outcomes.
func (s Steps) RunUnchecked(ctx context.Context, text string) (modelErr, etcdErr error) {
	e := s.fixture.steps.engine
	step, err := scenario.ParseStep(text)
	if err != nil {
		panic(err)
	}
	steps, modelErr := e.state.Expand(step, scenario.Chooser{})
	if modelErr != nil {
		return modelErr, e.run(ctx, step, e.state)
	}
	return nil, e.narrate(report.ScenarioStep{Text: text}, text, text, func() error { return e.runAll(ctx, steps) })
}

// Cluster returns the current members.
func (s Steps) Cluster() *harness.Cluster { return s.fixture.steps.engine.cluster }

// Close removes the cluster without verifying it.
func (s Steps) Close() error {
	_, err := s.fixture.Abandon(context.Background())
	return err
}
