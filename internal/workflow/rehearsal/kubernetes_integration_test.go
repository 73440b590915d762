//go:build integration

package rehearsal_test

import (
	"context"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/rehearsal"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestPassedRequiresEvidence(t *testing.T) {
	runtest.RequireEvidence(t, "Kubernetes rehearsal", rehearseKubernetes)
}

func rehearseKubernetes(ctx context.Context, _ *testing.T, opts phase.Options) (report.Report, error) {
	s := runtest.SmallSpec()
	s.Kubernetes = &spec.Kubernetes{}
	s.BumpRevision = 1000
	return rehearsal.RehearseWithoutAPIServer(ctx, s, opts)
}
