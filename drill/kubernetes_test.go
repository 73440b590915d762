package drill

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestCanceledKubernetesCheckReturnsTheCancellation(t *testing.T) {
	d := &Drill{
		spec:      Spec{UserBackup: &UserBackup{Kubernetes: &spec.Kubernetes{}}},
		workspace: &workspace{events: &artifacts.Events{Out: io.Discard}},
	}
	check := &backupCheck{runState: runState{drill: d}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := check.readThroughAPIServer(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the cancellation", err)
	}
}
