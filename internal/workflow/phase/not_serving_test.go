package phase

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestWrongClusterIDIsReportedOnce(t *testing.T) {
	foreign := &harness.ForeignAnswerError{From: 1, AskedCluster: 2}
	err := explainClusterID(recovery.Plan{Route: recovery.RouteRestore, ClusterID: 2}, errors.Join(readiness.ErrNotServing, foreign, foreign))
	if !errors.Is(err, readiness.ErrNotServing) || !errors.Is(err, foreign) || strings.Count(err.Error(), "cluster ID") != 1 {
		t.Errorf("got %v, want one sentence about the cluster ID that wraps the causes", err)
	}
}
