package drilltest

import (
	"context"
	"errors"
	"strings"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/application"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// unusedCluster is the cluster that Start returns.
type unusedCluster interface {
	StartWorkload(ctx context.Context, keys int, title string) (application.Cluster, error)
}

// loadedCluster is the cluster after StartWorkload.
type loadedCluster interface {
	Do(ctx context.Context, step string) (members []string, err error)
	Finish(ctx context.Context, stepErr error) (drill.Report, error)
}

// errTestFailed stops a scenario whose test has failed for a reason of its own.
var errTestFailed = errors.New("the test ended early")

// StartWorkload starts the workload of the spec instead of your application, and returns when it has written Spec.Keys keys. Call it right
// after Start, and write no keys yourself.
//
// The test is then a scenario, whose data is judged against the record of every write. Built-in faults can overlap, Do runs any other
// step, and Restore also works while the cluster has quorum. When the test ends, the cluster is verified; see Finish.
func (c *Cluster) StartWorkload() {
	c.t.Helper()
	unused, ok := c.cluster.(unusedCluster)
	if !ok {
		c.t.Fatal("StartWorkload: the workload is already running")
	}
	// The workload and the final verification outlive the test's context, which is canceled before the cleanup.
	cluster, err := unused.StartWorkload(context.Background(), c.keys, c.t.Name())
	if cluster != nil {
		c.cluster = cluster
		c.loaded = cluster.(loadedCluster)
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
	c.must("StartWorkload", err)
}

// Do runs a step that is written as in a scenario file, such as "replace: follower" or "cut: [m1, m2]". It returns the members that the
// step's target selected. It requires StartWorkload, and a partition or a cut requires "partition" in Spec.Fault.
func (c *Cluster) Do(step string) []string {
	c.t.Helper()
	c.requireWorkload("Do")
	members, err := c.loaded.Do(c.context(), step)
	c.must("Do", err)
	return members
}

// Finish heals the remaining faults, verifies every member, runs the crash test and removes the cluster. It fails the test unless the
// scenario has passed, and returns the report, which is also written to the run directory. It requires StartWorkload, and is called when
// the test ends, so call it only to get the report.
func (c *Cluster) Finish() drill.Report {
	c.t.Helper()
	if c.result == nil {
		c.requireWorkload("Finish")
		if text := c.finish(nil); c.result.Result() != report.Passed {
			c.t.Fatal(text)
		}
	}
	return *c.result
}

// finish ends the scenario, and returns its report as text. stepErr is the error that has stopped it, if any.
func (c *Cluster) finish(stepErr error) string {
	result, err := c.loaded.Finish(context.Background(), stepErr)
	if err != nil {
		result.Failure = err.Error() // includes a failure to write the report
	}
	c.result = &result
	var text strings.Builder
	_ = report.WriteText(&text, result, report.Style{}) // a strings.Builder does not fail
	return text.String()
}

func (c *Cluster) requireWorkload(method string) {
	c.t.Helper()
	if c.loaded == nil {
		c.t.Fatalf("%s: the workload is not running. Call StartWorkload first", method)
	}
}

// context returns the context for a step. It fails the test if the scenario has ended.
func (c *Cluster) context() context.Context {
	c.t.Helper()
	switch {
	case c.result != nil:
		c.t.Fatal("the cluster has been removed, because Finish was called or a step failed")
	case c.loaded == nil:
		return c.t.Context()
	}
	return context.Background() // a step may start the workload of a new history
}
