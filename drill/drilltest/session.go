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

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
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
	runID     string
	dir       runDir
	progress  *progressLog

	// A call runs under life, because it can start a workload that outlasts it. caller ends life only during a call.
	life, caller context.Context //nolint:containedctx // the methods of Cluster take no context
	cancel       context.CancelCauseFunc
	isExplicit   bool // caller is from WithContext

	abandoned    atomic.Bool           // the cleanup is waiting for a call that the test has left behind
	failure      atomic.Pointer[error] // the last error that has failed the test, perhaps in an earlier spec
	keepsDir     atomic.Bool           // an earlier spec or attempt has failed while the drill was open
	writesReport bool                  // the drill has started, and will write a report

	busy         sync.Mutex                          // held during a call and during the cleanup; guards the following fields
	result       report.Report                       // zero until the drill has ended
	conclude     func(context.Context, ending) error // closes the drill; nil until it is open
	endMessage   string                              // the result of end
	suiteFailure error                               // see keepFailure
	releases     []func()                            // release what the drill has used, in reverse order
}

// newSession returns a session that is cleaned up when the test ends.
func newSession(t testing.TB) *session {
	t.Helper()
	s := &session{t: t, firstTest: t.Name(), caller: context.Background()}
	if wrapper, ok := t.(contextTB); ok {
		s.t = wrapper.TB
		s.isExplicit = true
	}
	if s.ginkgo = ginkgoOf(s.t); s.ginkgo == nil || s.isExplicit {
		s.caller = t.Context()
	}
	s.progress = newProgressLog(s.t)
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
		s.deferToGinkgo()
		return s
	}
	s.t.Cleanup(func() {
		s.t.Helper()
		if message := s.end(ending{hasFailed: s.t.Failed()}); message != "" {
			s.t.Fatal(message)
		}
	})
	return s
}

// must is like call, and ends the test if do fails.
func (s *session) must(do func(context.Context) error) {
	s.t.Helper()
	if err := s.call(do); err != nil {
		s.t.Fatal(describedError{text: s.describe(err), cause: err})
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

// end closes the drill, and returns a failure message, or "".
func (s *session) end(test ending) string {
	s.takeOver()
	defer s.busy.Unlock()
	if s.conclude == nil {
		return ""
	}
	err := s.conclude(s.life, test)
	if err == nil {
		return ""
	}
	s.endMessage = s.describe(err)
	return s.endMessage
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
	s.logScriptOutput()
	isExplained := s.failure.Load() != nil
	err := s.dir.close(isExplained || s.keepsDir.Load() || s.t.Failed())
	if s.dir.exists() {
		err = errors.Join(err, s.progress.save(s.dir.path))
		if !s.writesReport {
			s.write("Run directory: " + shell.Escape(s.dir.path))
		} else if !isExplained {
			s.write(s.dir.reportLine())
		}
	}
	if err != nil {
		s.t.Error(err)
	}
}

// logScriptOutput logs the last lines from the user's scripts after a failure. They are not part of a failure message, which the report
// may quote.
func (s *session) logScriptOutput() {
	_ = render.WriteLines(report.InertWriter{Out: s.t.Output()}, userscript.FailureOutput(s.result)) // a test's log does not fail
}

// write logs text without the source position that t.Log would add.
func (s *session) write(text string) {
	_, _ = fmt.Fprintln(s.t.Output(), text) // a test's log does not fail
}
