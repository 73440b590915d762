package drilltest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/statusline"
)

// WithContext returns t with a context that cancels the drill. Pass the result to [Start], [Run] or [Open]:
//
//	It("recovers", func(ctx SpecContext) {
//		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), drill.DefaultSpec())
//	}, SpecTimeout(5*time.Minute))
//
// When Ginkgo interrupts the spec or the spec times out, the running step fails and the cluster is removed. The context of a BeforeEach or
// BeforeAll node, and any context that is derived from it, applies only to the steps in that node.
func WithContext(ctx context.Context, t testing.TB) testing.TB { return contextTB{TB: t, ctx: ctx} }

// contextTB is the result of WithContext.
type contextTB struct {
	testing.TB
	ctx context.Context //nolint:containedctx // testing.TB has a Context method
}

// Context implements testing.TB.
func (t contextTB) Context() context.Context { return t.ctx }

// errTestEnded cancels the work that is still running when a test's cleanup starts.
var errTestEnded = errors.New("the test has ended")

// session ties a drill to a test. It runs the test's calls one at a time, cancels them with the test, and cleans up after it.
type session struct {
	t         testing.TB
	ginkgo    ginkgoT // nil outside Ginkgo
	firstTest string  // the name of the test or spec that has started the drill
	startedAt time.Time
	runID     string
	dir       runDir

	// A call runs under life, because it can start a workload that outlasts it. caller ends life only during a call.
	life, caller context.Context //nolint:containedctx // the methods of Cluster take no context
	cancel       context.CancelCauseFunc
	isExplicit   bool // caller is from WithContext

	abandoned atomic.Bool           // the cleanup is waiting for a call that the test has left behind
	failed    atomic.Bool           // a call has failed, perhaps in an earlier spec of an ordered container
	ignored   atomic.Pointer[error] // the error of end, if the last spec was skipped

	busy     sync.Mutex                  // held during a call and during the cleanup; guards the following fields
	conclude func(context.Context) error // closes the drill; nil until it is open
	releases []func()                    // release what the drill has used, in reverse order

	progress     sync.Mutex // guards the following fields
	lastActivity string
	lastStatus   string
	statusShown  time.Time
	warned       []string // the warnings that have been logged
}

// newSession returns a session that is cleaned up when the test ends.
func newSession(t testing.TB) *session {
	t.Helper()
	s := &session{t: t, firstTest: t.Name(), startedAt: time.Now(), caller: context.Background()}
	if wrapper, ok := t.(contextTB); ok {
		s.t = wrapper.TB
		s.isExplicit = true
	}
	if s.ginkgo = ginkgoOf(s.t); s.ginkgo == nil || s.isExplicit {
		s.caller = t.Context()
	}
	// The directory comes first, so that a cleanup which t registers for it follows the session's.
	s.runID = harness.NewRunID()
	var err error
	if s.dir, err = newRunDir(s.t, s.runID); err != nil {
		t.Fatal(err)
	}
	s.life, s.cancel = context.WithCancelCause(context.WithoutCancel(s.caller))
	// Ginkgo abandons a cleanup function that is interrupted. release is registered separately, so that it then waits for end.
	s.t.Cleanup(s.release)
	if s.ginkgo != nil {
		s.ginkgo.DeferCleanup(s.failDespiteSkip)
		s.ginkgo.DeferCleanup(s.end) // Ginkgo reports the error at the line that has started the drill
		return s
	}
	s.t.Cleanup(func() {
		s.t.Helper()
		if err := s.end(); err != nil {
			s.t.Fatal(err)
		}
	})
	return s
}

// must is like call, and ends the test if do fails.
func (s *session) must(do func(context.Context) error) {
	s.t.Helper()
	if err := s.call(do); err != nil {
		s.failed.Store(true)
		s.t.Fatal(err)
	}
}

// call calls do, which must not fail the test itself. If the test has moved on in the meantime, as Ginkgo does after an interrupt, call
// stops the goroutine, because its failure would be attributed to a different spec.
func (s *session) call(do func(context.Context) error) error {
	s.busy.Lock()
	defer s.busy.Unlock()
	interrupt := func() { s.cancel(context.Cause(s.caller)) }
	switch {
	case hasNodeFinished(s.caller):
	case s.caller.Err() == nil:
		defer context.AfterFunc(s.caller, interrupt)()
	case s.isExplicit:
		interrupt()
	}
	err := do(s.life)
	if s.abandoned.Load() {
		runtime.Goexit()
	}
	return err
}

// takeOver acquires s.busy for the cleanup. It cancels a call that is still running, and waits for it.
func (s *session) takeOver() {
	if s.busy.TryLock() {
		return
	}
	s.abandoned.Store(true)
	s.cancel(errTestEnded)
	s.busy.Lock()
	s.abandoned.Store(false)
}

// end closes the drill.
func (s *session) end() error {
	s.takeOver()
	defer s.busy.Unlock()
	if s.conclude == nil {
		return nil
	}
	err := s.conclude(s.life)
	if err != nil && s.ginkgo != nil && s.t.Skipped() {
		s.failed.Store(true)
		s.ignored.Store(&err)
		return nil
	}
	return err
}

// failDespiteSkip follows end, and reports the error that Ginkgo would have ignored.
func (s *session) failDespiteSkip(ctx context.Context) {
	if err := s.ignored.Load(); err != nil {
		abortSuite(ctx, *err)
	}
}

// release follows end. It removes the run directory, unless the test has failed or the user has asked for artifacts.
func (s *session) release() {
	s.t.Helper()
	s.takeOver()
	defer s.busy.Unlock()
	s.cancel(errTestEnded)
	for _, release := range slices.Backward(s.releases) {
		release()
	}
	if err := s.dir.close(s.failed.Load() || s.t.Failed()); err != nil {
		s.t.Error(err)
	}
	if s.dir.exists() {
		s.t.Log("run directory: " + s.dir.path)
	}
}

// notify logs the work that starts with an event.
func (s *session) notify(event drill.Event) {
	s.progress.Lock()
	defer s.progress.Unlock()
	if event.Name == artifacts.EventWarning {
		s.warned = append(s.warned, event.Text)
	}
	if activity := artifacts.Activity(event); activity != "" && activity != s.lastActivity {
		s.lastActivity = activity
		s.logProgress(activity)
	}
}

// logWarnings logs the warnings that have not been logged yet.
func (s *session) logWarnings(warnings []string) {
	s.progress.Lock()
	defer s.progress.Unlock()
	for _, warning := range warnings {
		if !slices.Contains(s.warned, warning) {
			s.warned = append(s.warned, warning)
			s.logProgress("warning: " + shell.Escape(warning))
		}
	}
}

// logStatus logs the status of a long task, such as a build of etcd.
func (s *session) logStatus(status string) {
	s.progress.Lock()
	defer s.progress.Unlock()
	if !statusline.Repeats(status, s.lastStatus, s.statusShown) {
		s.lastStatus, s.statusShown = status, time.Now()
		s.logProgress(status)
	}
}

// logProgress logs a line of progress.
func (s *session) logProgress(text string) {
	s.write(fmt.Sprintf("etcd-drill %5.1fs  %s", time.Since(s.startedAt).Seconds(), text))
}

// write logs text without the source position that t.Log would add.
func (s *session) write(text string) {
	_, _ = fmt.Fprintln(s.t.Output(), text) // a test's log does not fail
}
