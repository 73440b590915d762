package rehearsal_test

import (
	"context"
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/internal/phase"
	"github.com/etcd-drill/etcd-drill/drill/internal/rehearsal"
	"github.com/etcd-drill/etcd-drill/drill/internal/runtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/etcdtest"
)

func TestPassedRequiresEvidence(t *testing.T) {
	etcdtest.SkipIfShort(t)
	runtest.RequireEvidence(t, "Kubernetes rehearsal", func(ctx context.Context, _ *testing.T, opts drill.Options) (drill.Report, error) {
		s := runtest.SmallSpec()
		s.Kubernetes = &drill.Kubernetes{}
		s.BumpRevision = 1000
		return rehearsal.RehearseWithoutAPIServer(ctx, s, phase.Options(opts))
	})
}
