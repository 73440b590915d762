package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/goroutines"
)

const (
	// dumpTimeout limits getting the goroutine dumps, which continues after the context is done.
	dumpTimeout = 20 * time.Second
	// maxWaiterLines limits the excerpt in Dumps.Store.
	maxWaiterLines = 4
)

// Dumps holds the goroutine dumps of members.
type Dumps []memberDump

type memberDump struct {
	node string
	dump goroutines.Dump
}

// DumpGoroutines makes the running members print their goroutines and exit. It skips members that were started externally, and those that
// are frozen or blocked on their disks, whose state is known. A member that prints no dump is left out, because no verdict depends on it.
func DumpGoroutines(ctx context.Context, clusters []*harness.Cluster) Dumps {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dumpTimeout)
	defer cancel()
	var running []*harness.Member
	seen := map[string]bool{} // after a membership change, a member appears in several clusters
	for _, cluster := range slices.Backward(clusters) {
		for _, m := range cluster.Members() {
			if _, err := m.Endpoint(ctx); err == nil && !seen[m.NodeName()] && CheckDisks(ctx, m) == nil {
				seen[m.NodeName()] = true
				running = append(running, m)
			}
		}
	}
	dumps := make(Dumps, len(running))
	var wg sync.WaitGroup
	for i, m := range running { // concurrently, so that no member has time to react to the exit of another
		wg.Go(func() { dumps[i] = memberDump{node: m.NodeName(), dump: dumpMember(ctx, m)} })
	}
	wg.Wait()
	return slices.DeleteFunc(dumps, func(d memberDump) bool { return len(d.dump) == 0 })
}

// dumpMember returns as much of the member's dump as reaches its log in time. The log of a container can lag behind the exit.
func dumpMember(ctx context.Context, m *harness.Member) (dump goroutines.Dump) {
	m.ExpectEnd()
	if m.Signal(ctx, goroutines.Signal) != nil {
		return nil
	}
	_ = await.Until(ctx, await.Condition{Name: "the goroutine dump", Interval: 100 * time.Millisecond}, func(ctx context.Context) error {
		log, err := m.Logs(ctx)
		if err != nil {
			return err
		}
		defer log.Close() //nolint:errcheck // read-only
		read, complete, err := goroutines.Read(log)
		if err != nil {
			return err
		}
		if dump = read; !complete {
			return errors.New("the dump is incomplete")
		}
		return nil
	})
	_, _ = m.Wait(ctx) // the cleanup kills a member that has not exited, but fails if it exits at that moment
	return dump
}

// HasWaiters reports whether a goroutine of a member waits for a lock.
func (dumps Dumps) HasWaiters() bool { return len(dumps.waiterLines()) > 0 }

// Store writes each dump to the run directory. It returns lines that name the files and show the goroutines that wait for a lock.
func (dumps Dumps) Store(dir artifacts.Folder) (string, error) {
	var files []string
	for _, d := range dumps {
		file, err := artifacts.Create(dir.Goroutines(d.node))
		if err == nil {
			_, err = file.WriteString(d.dump.String())
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			return "", fmt.Errorf("save goroutine dump of %s: %w", d.node, err)
		}
		files = append(files, filepath.ToSlash(artifacts.Folder("").Goroutines(d.node)))
	}
	lines := dumps.waiterLines()
	if more := len(lines) - maxWaiterLines; more > 0 {
		lines = append(lines[:maxWaiterLines], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(slices.Concat([]string{"Goroutine dumps: " + strings.Join(files, ", ")}, lines), "\n"), nil
}

// waiterLines describes the goroutines that wait for a lock. The longest waits come first, because a busy member has short ones too.
func (dumps Dumps) waiterLines() (lines []string) {
	type group struct {
		node string
		goroutines.Waiters
	}
	var groups []group
	for _, d := range dumps {
		for _, waiters := range d.dump.Waiters() {
			groups = append(groups, group{node: d.node, Waiters: waiters})
		}
	}
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(b.Minutes, a.Minutes) })
	for _, g := range groups {
		subject := "1 goroutine"
		if g.Count > 1 {
			subject = fmt.Sprintf("%d goroutines", g.Count)
		}
		duration := ""
		if g.Minutes > 0 {
			duration = fmt.Sprintf(" for over %dm", g.Minutes)
		}
		lines = append(lines, fmt.Sprintf("%s: %s blocked on a lock%s in %s", g.node, subject, duration, g.Calls))
	}
	return lines
}

// respondTimeout is how long a member that has already missed a longer time limit gets to report its status.
const respondTimeout = 10 * time.Second

// AllRespond reports whether no member of the cluster leaves a status request unanswered.
func AllRespond(ctx context.Context, cluster *harness.Cluster) bool {
	return !slices.ContainsFunc(cluster.Members(), func(m *harness.Member) bool {
		ctx, cancel := context.WithTimeout(ctx, respondTimeout)
		defer cancel()
		_, err := m.Health(ctx)
		return TimedOut(err)
	})
}
