package main

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/doctor"
	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
)

func TestDoctorOutput(t *testing.T) {
	t.Parallel()
	diagnosis := doctor.Diagnosis{Findings: []doctor.Finding{
		{What: "etcd 3.7", State: doctor.Yes, Detail: "embedded in etcd-drill", Impact: "tests can start etcd"},
		{
			What: "folder of drills", State: doctor.No, Fatal: true, Detail: "mkdir /.drill: permission denied",
			Impact: "results cannot be stored", Remedy: "change to a writable directory, or specify one with --out",
		},
		{What: "no leftovers", State: doctor.No, Detail: "resources remain from interrupted runs: 7f3c2a91", Impact: "they use space"},
	}}
	const want = `etcd 3.7          ok       embedded in etcd-drill
output directory  error    mkdir /.drill: permission denied
                           Results cannot be stored.
                           Fix: change to a writable directory, or specify one
                             with --out
cleanup           warning  resources remain from interrupted runs: 7f3c2a91
                           They use space.

A default rehearsal cannot run on this machine.
`
	var got strings.Builder
	if err := writeDiagnosis(wrap.Writer{Out: &got, Width: 80}, diagnosis); err != nil || got.String() != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, &got, want)
	}
}
