package observation

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/k8s/portforward"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

func TestOnlyACleanupGivesUpEarlyOnAClusterThatIsDown(t *testing.T) {
	for inCleanup, want := range map[bool]recoveryStatus{false: tooEarly, true: stayedDown} {
		o := &Observation{config: Observed{CompleteWithin: time.Hour}, inCleanup: inCleanup}
		wait := recoveryWait{observation: o, stage: testEnded, stretch: stretch{down: true}, since: time.Now().Add(-confirmTimeout)}
		if got := wait.advance(observe.State{Down: &observe.Interruption{}}); got != want {
			t.Errorf("in the cleanup: %t: got the status %d, want %d", inCleanup, got, want)
		}
	}
}

func TestExplainDeletion(t *testing.T) {
	for name, c := range map[string]struct {
		inCleanup  bool
		err, want  error
		asksFinish bool
	}{
		"down in Finish":     {false, errDown, errDown, false},
		"down in cleanup":    {true, errDown, errDownInCleanup, true},
		"Kubernetes is gone": {true, portforward.ErrAPIServer, portforward.ErrAPIServer, true},
		"too few members":    {true, errTooSmall, errTooSmall, false},
	} {
		o := &Observation{inCleanup: c.inCleanup}
		_, err := o.explainDeletion(conclusion{}, c.err)
		if !errors.Is(err, c.want) || slices.Contains(problem.Of(err).Remedies(), problem.Sentence(finishFirst)) != c.asksFinish {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
