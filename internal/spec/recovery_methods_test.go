package spec

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestPossibleRecoveryMethods(t *testing.T) {
	for name, c := range map[string]struct {
		fault string
		lose  faults.Target
		want  string
	}{
		"quorum killed":   {"kill", faults.Quorum, "restart snapshot-after db seed force-new-cluster snapshot-before replay"},
		"all killed":      {"kill", faults.All, "restart db seed snapshot-before replay"},
		"all wiped":       {"wipe", faults.All, "seed snapshot-before"},
		"minority killed": {"kill", faults.Minority, "restart replace"},
		"minority wiped":  {"wipe", faults.Minority, "replace"},
	} {
		spec := DefaultSpec()
		spec.Fault = c.fault
		spec.Lose = c.lose
		var possible []string
		for _, method := range RecoveryMethods() {
			reason := method.Apply(spec).Impossible()
			if reason == "" {
				possible = append(possible, method.Name)
			}
			if strings.Contains(reason, "usage") {
				t.Errorf("%s, %s: got %q, want a reason without the ErrUsage prefix", name, method.Name, reason)
			}
		}
		if got := strings.Join(possible, " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAClusterOfTwoHasNoMinorityToReplace(t *testing.T) {
	spec := DefaultSpec()
	spec.Members = 2
	spec.Lose = "1"
	spec.Route = recovery.RouteReplace
	if got := spec.Impossible(); !strings.HasSuffix(got, "use --members 3 with --lose minority, or --recovery snapshot") {
		t.Errorf("got %q, want the advice to use three members", got)
	}
}
