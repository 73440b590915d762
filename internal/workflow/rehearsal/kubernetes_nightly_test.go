//go:build integration && nightly

package rehearsal_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestPassedRequiresAllEvidence(t *testing.T) {
	runtest.RequireAllEvidence(t, "Kubernetes rehearsal", rehearseKubernetes)
}
