package drill

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/application"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// loadedCluster implements drilltest.Cluster after StartWorkload, by translating its methods into steps. After an error, call only Finish.
type loadedCluster struct {
	scenarioRun
	app    *appCluster // provides the endpoints
	outage *Outage     // what the last step observed, if it was Inject
}

// StartWorkload hands the cluster, which must be unused, over to an engine, and returns when the workload has made the given number of
// writes. The title is for the report. If the result is not nil, the caller must call its Finish method.
func (c *appCluster) StartWorkload(ctx context.Context, keys int, title string) (application.Cluster, error) {
	d := c.drill
	if c.inOutage || c.backups+c.recoveries > 0 {
		return nil, errors.New("the cluster has already been used. Call StartWorkload right after Start")
	}
	written, err := c.readKeys(ctx)
	if err != nil {
		return nil, err
	}
	if written.Revision > 1 {
		return nil, errors.New("the cluster has keys that the workload did not write, so it could not be verified")
	}
	d.spec.Keys = keys
	if err := d.spec.Check(); err != nil {
		return nil, err
	}
	if err := d.checkRuntime(ctx, d.spec); err != nil {
		return nil, err
	}
	d.policy.dryCanary = false
	d.required = spec.Required(spec.Scenario, d.spec, false)
	loaded := &loadedCluster{app: c}
	loaded.drill = d
	loaded.title = title
	loaded.engine = newEngine(d, nil)
	return loaded, loaded.engine.adopt(ctx, c.cluster)
}

// LastOutage returns the outage that is in effect, or nil.
func (c *appCluster) LastOutage() *Outage {
	if !c.inOutage {
		return nil
	}
	return c.recovery.Outage
}

// LastOutage returns what Inject has observed, or nil if a later step may have changed that.
func (c *loadedCluster) LastOutage() *Outage { return c.outage }

// Access implements application.Cluster.
func (c *loadedCluster) Access() ([]string, *tls.Config, error) { return c.app.Access() }

// do runs steps in order.
func (c *loadedCluster) do(ctx context.Context, steps ...scenario.Step) error {
	for _, step := range steps {
		c.scenario.Steps = append(c.scenario.Steps, step)
		if step.Verb != scenario.Backup && step.Verb != scenario.Wait {
			c.outage = nil
		}
		if err := c.engine.do(ctx, step); err != nil {
			return err
		}
	}
	c.app.relay.Admit(c.engine.cluster)
	return nil
}

// Do runs a step that is written as in a scenario file, and returns the members that its target selected.
func (c *loadedCluster) Do(ctx context.Context, text string) ([]string, error) {
	step, err := scenario.ParseStep(text)
	if err == nil {
		err = c.do(ctx, step)
	}
	if err != nil {
		return nil, err
	}
	return slices.Clone(c.engine.step().Members), nil
}

// Backup implements application.Cluster.
func (c *loadedCluster) Backup(ctx context.Context) (recovery.Source, error) {
	return c.backUp(ctx, scenario.Backup)
}

// CopyDB implements application.Cluster.
func (c *loadedCluster) CopyDB(ctx context.Context) (recovery.Source, error) {
	if responding := c.engine.state.Responding(); c.engine.loss != nil && len(responding) > 0 {
		if err := c.do(ctx, scenario.Step{Verb: scenario.Expect}, stepFor(faults.Stop(faults.Members(responding...)))); err != nil {
			return recovery.Source{}, err
		}
		return c.backUp(ctx, scenario.CopyDB, responding...)
	}
	return c.backUp(ctx, scenario.CopyDB)
}

func (c *loadedCluster) backUp(ctx context.Context, verb scenario.Verb, from ...string) (recovery.Source, error) {
	name := fmt.Sprintf("step-%d", len(c.engine.story)+1)
	err := c.do(ctx, scenario.Step{Verb: verb, Backup: name, Target: from})
	return c.engine.backups[name].source, err
}

// stepFor returns the step that injects a built-in fault.
func stepFor(fault faults.Fault) scenario.Step {
	target, err := faults.ParseTarget(string(fault.Target()))
	if err != nil {
		target = fault.Target() // the engine reports it
	}
	step := scenario.Step{Verb: scenario.Inject, Fault: fault, Target: strings.Split(string(target), ",")}
	if fault.Name() == string(scenario.Partition) {
		step.Verb = scenario.Partition
	}
	return step
}

// Inject implements application.Cluster.
func (c *loadedCluster) Inject(ctx context.Context, fault faults.Fault) error {
	e := c.engine
	step := stepFor(fault)
	size, _ := fault.Target().Size(e.cluster.Size())
	_, notCount := strconv.Atoi(step.Target[0])
	switch {
	case !slices.Contains(faults.Names(), fault.Name()):
		return fmt.Errorf("with the workload, inject the built-in faults one at a time, instead of %q", fault.Name())
	case step.Verb == scenario.Partition && size > 1 && (notCount == nil || len(step.Target) > 1): // the fault hides its groups
		return errors.New(`with the workload, name each side of a partition, as in Do("partition: [m1, m2]")`)
	}
	if err := c.do(ctx, step); err != nil {
		return err
	}
	victims := e.step().Members
	if err := c.do(ctx, scenario.Step{Verb: scenario.Expect, Quorum: e.loss == nil}); err != nil {
		return err
	}
	observed := &faults.Outage{
		Fault:     fault.Name(),
		Target:    fault.Target(),
		Victims:   victims,
		Survivors: e.state.Responding(),
		SignalAt:  e.story[len(e.story)-2].StartedAt,
		EffectAt:  e.step().StartedAt,
		Proof:     faults.Proof{Reason: "the cluster committed a write after the fault took effect"},
	}
	if e.loss != nil {
		observed.Proof = e.loss.proof
	}
	c.outage = &Outage{Outage: observed, cluster: e.cluster}
	return nil
}

// Heal implements application.Cluster. The data is judged at the end of the history, so the result is empty.
func (c *loadedCluster) Heal(ctx context.Context) (application.Recovery, error) {
	switch state := c.engine.state; {
	case state.Healthy():
		return application.Recovery{}, errNoOutage
	case state.NeedsRestore():
		return application.Recovery{}, errors.New("too many members have lost their data to regain quorum. Call Restore")
	default:
		return application.Recovery{}, c.do(ctx, state.Ending()...)
	}
}

// Restore implements application.Cluster. A history that is not intact is an error, so the result is empty.
func (c *loadedCluster) Restore(ctx context.Context, backup recovery.Source, bump bool) (application.Recovery, error) {
	step := scenario.Step{Verb: scenario.Restore}
	for name, taken := range c.engine.backups {
		if taken.source.Path == backup.Path {
			step.Backup = name
		}
	}
	if step.Backup == "" {
		return application.Recovery{}, errors.New("no backup specified. Pass the result of Backup or CopyDB")
	}
	if bump { // start above every revision that clients have seen, including those after an earlier bump
		step.Bump = cmp.Or(c.drill.spec.BumpRevision, recovery.UsualBump+c.totalBump())
	}
	return application.Recovery{}, c.do(ctx, step)
}

// totalBump returns the sum of the bumps so far.
func (c *loadedCluster) totalBump() (sum uint64) {
	for _, step := range c.scenario.Steps {
		sum += step.Bump
	}
	return sum
}

// Finish ends the scenario as a file's does, unless stepErr has stopped it. It then closes the drill and writes the report.
func (c *loadedCluster) Finish(ctx context.Context, stepErr error) (Report, error) {
	if stepErr == nil {
		stepErr = c.engine.finish(ctx)
	}
	return c.drill.execute(ctx, c, stepErr)
}

// run implements workflow. The test has run the steps.
func (c *loadedCluster) run(context.Context) error { return nil }
