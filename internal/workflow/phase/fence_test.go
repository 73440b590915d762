package phase

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestFenceCheckIsSkippedForReusedClusterID(t *testing.T) {
	d := &Drill{policy: policyFor(spec.Spec{Runbook: "restore.sh"})}
	same := harness.Attach(1, nil, harness.Access{})
	outage := &Outage{Outage: &faults.Outage{}, Cluster: same}
	rec := Recovery{Outage: outage, Restored: &RestoredCluster{Cluster: same}}
	if seen, err := d.checkOldMember(t.Context(), rec, nil); seen != nil || err != nil {
		t.Errorf("got %+v, %v; want nil, nil", seen, err)
	}
}
