package phase

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/stubs"
)

// exitedNode returns a node whose process exits as soon as it has started.
func exitedNode(code int, log string) *stubs.Node {
	return &stubs.Node{Exited: true, Exit: harness.Exit{Code: code}, EndpointErr: errors.New("etcd is not running"), Log: log}
}

// expectExit checks that the verdict has the outcome, and unless that is empty, that its first finding is an exit that quotes the log.
func expectExit(t *testing.T, v verdict.Verdict, want verdict.Outcome) {
	t.Helper()
	if v.Outcome != want || want != "" && (v.Findings[0].Kind != verdict.Ended || !strings.Contains(v.Findings[0].Text, stubs.LogLine)) {
		t.Errorf("got %q with the findings %+v, want %q", v.Outcome, v.Findings, want)
	}
}

func TestExitOfOldMemberIsAFinding(t *testing.T) {
	for name, c := range map[string]struct {
		node      *stubs.Node
		isRemoved bool
		want      verdict.Outcome
	}{
		"panic":                     {node: exitedNode(2, ""), want: verdict.Damaged},
		"killed by another process": {node: exitedNode(stubs.ExitSIGKILL, ""), want: verdict.Inconclusive},
		"panic of a removed member": {node: exitedNode(2, ""), isRemoved: true, want: verdict.Damaged},
		"removal":                   {node: exitedNode(0, harness.RemovedNotice+strings.Repeat("\nstopped", 20)), isRemoved: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := State{Drill: openTestDrill(t)}
			s.Drill.site = &stubs.Site{Nodes: map[string]*stubs.Node{"m1-returned": c.node}}
			old := stubs.Cluster(t, &stubs.Node{})
			m := old.Members()[0]
			check := collect.FenceCheck{Old: old, Member: m, Disk: m.Disk(), New: harness.Attach(1, nil, harness.Access{}), Removed: c.isRemoved}
			_, err := s.Drill.runFenceCheck(t.Context(), "old", check)
			if err := s.RecordIncidents(t.Context(), err, nil); err != nil {
				t.Fatal(err)
			}
			expectExit(t, s.Verdict, c.want)
		})
	}
}

func TestExitDuringFirstStartIsAFindingIfOnlyTheBuildExplainsIt(t *testing.T) {
	const afterNotice = exitcause.StartNotice + "\n" + stubs.LogLine
	for name, c := range map[string]struct {
		etcd, flags, log string
		isBackup         bool
		want             verdict.Outcome
	}{
		"a build":                {etcd: "./bin", want: verdict.Damaged},
		"accepted flags":         {etcd: "./bin", flags: "heartbeat-interval=50", log: afterNotice, want: verdict.Damaged},
		"flags that may not fit": {etcd: "./bin", flags: "heartbeat-interval=5000"},
		"a full disk":            {etcd: "./bin", log: "panic: no space left on device"},
		"a user's backup":        {etcd: "./bin", isBackup: true},
		"the embedded etcd":      {},
	} {
		t.Run(name, func(t *testing.T) {
			d := openTestDrill(t)
			d.spec.Etcd = c.etcd
			d.spec.EtcdFlags = c.flags
			if c.isBackup {
				d.spec.UserBackup = &spec.UserBackup{}
			}
			d.requested = d.spec
			cluster := stubs.Cluster(t, exitedNode(2, c.log))
			if err := cluster.Members()[0].Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			d.TrackCluster(cluster)
			s := State{Drill: d}
			if err := s.RecordIncidents(t.Context(), stubs.ErrUnresponsive, nil); (err == nil) != (c.want != "") {
				t.Errorf("got the error %v, want one only without a finding", err)
			}
			expectExit(t, s.Verdict, c.want)
		})
	}
}
