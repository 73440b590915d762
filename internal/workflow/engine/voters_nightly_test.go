//go:build integration && nightly

package engine_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestAVoterThatATestHasAddedIsNotEtcdsFault(t *testing.T) {
	t.Parallel()
	steps := startSteps(t, runtest.ScenarioSpec(1, ""))
	client := runtest.Must(runtest.Must(steps.Member("m1"))(t).Dial(t.Context(), harness.Patient))(t)
	defer client.Close() //nolint:errcheck // the request has completed
	runtest.Must(client.MemberAdd(t.Context(), []string{"http://127.0.0.1:1"}))(t)

	err := steps.AwaitQuorum(t.Context(), time.Second)
	if err == nil || errors.Is(err, readiness.ErrNotServing) || !strings.Contains(err.Error(), "(http://127.0.0.1:1) was added") {
		t.Errorf("got %v, want the added member", err)
	}
}
