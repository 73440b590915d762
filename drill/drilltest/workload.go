package drilltest

import (
	"context"
	"errors"
	"strings"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// errTestFailed stops a scenario whose test has failed for a reason of its own.
var errTestFailed = errors.New("the test ended early")

// StartWorkload starts the workload of the spec instead of your application, and returns when it has written Spec.Keys keys. Call it right
// after Start, and write no keys yourself.
//
// The data is then judged against the record of every write. When the test ends, the cluster is verified; see Finish.
func (c *Cluster) StartWorkload() {
	c.t.Helper()
	// The workload and the final verification outlive the test's context, which is canceled before the cleanup.
	c.must("StartWorkload", c.cluster.StartWorkload(context.WithoutCancel(c.context()), c.keys))
	c.loaded = true
	c.t.Cleanup(func() {
		switch {
		case c.result != nil:
		case c.t.Failed() || c.t.Skipped():
			c.t.Log(c.finish(errTestFailed))
		default:
			c.Finish()
		}
	})
}

// Do runs a step that is written as in a scenario file, such as "replace: follower" or "cut: [m1, m2]". It returns the members that the
// step's target selected. A partition or a cut requires "partition" in Spec.Fault.
func (c *Cluster) Do(step string) []string {
	c.t.Helper()
	members, err := c.cluster.Do(c.context(), step)
	c.must("Do", err)
	return members
}

// Finish heals the remaining faults, verifies every member, runs the workload's crash test and removes the cluster. It fails the test
// unless the scenario has passed, and returns the report, which is also written to the run directory. After StartWorkload, it is called
// when the test ends. An application's test needs no Finish, and may end during an outage.
func (c *Cluster) Finish() drill.Report {
	c.t.Helper()
	if c.result == nil {
		if text := c.finish(nil); c.result.Result() != report.Passed {
			c.t.Fatal(text)
		}
	}
	return *c.result
}

// finish ends the scenario, and returns its report as text. stepErr is the error that has stopped it, if any.
func (c *Cluster) finish(stepErr error) string {
	result, err := c.cluster.Finish(context.Background(), stepErr)
	if err != nil {
		result.Failure = err.Error() // includes a failure to write the report
	}
	c.result = &result
	var text strings.Builder
	_ = report.WriteText(&text, result, report.Style{}) // a strings.Builder does not fail
	return text.String()
}

// context returns the context for a step. It fails the test if the scenario has ended.
func (c *Cluster) context() context.Context {
	c.t.Helper()
	switch {
	case c.result != nil:
		c.t.Fatal("the cluster has been removed, because Finish was called or a step failed")
	case !c.loaded:
		return c.t.Context()
	}
	return context.Background() // a step may start the workload of a new history
}
