package mistake

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

func TestAnExitIsARefusalOnlyWithEtcdsOwnReason(t *testing.T) {
	fatal := func(reason string) string {
		return `{"level":"fatal","msg":"discovery failed","error":"` + reason + `"}` + "\n"
	}
	const (
		ready   = `{"level":"info","msg":"ready to serve client requests"}` + "\n"
		removed = `{"level":"warn","msg":"server error","error":"` + harness.RemovedNotice + `"}` + "\n"
		closed  = `{"level":"info","msg":"closed etcd server"}` + "\n"
	)
	for name, c := range map[string]struct {
		exit    harness.Exit
		log     string
		want    scenario.Outcome
		text    string
		isError bool
	}{
		"a fatal entry":         {exit: harness.Exit{Code: 1}, log: fatal("crc mismatch"), want: scenario.Refused, text: "crc mismatch"},
		"a removal":             {log: removed + closed, want: scenario.Refused, text: harness.RemovedNotice},
		"a crash after serving": {exit: harness.Exit{Code: 2}, log: ready + "panic: tocommit\n", text: "served clients"},
		"no reason":             {exit: harness.Exit{Code: 1}, log: closed, isError: true},
		"a signal":              {exit: harness.Exit{Code: 137}, log: closed, isError: true},
		"the OOM killer":        {exit: harness.Exit{Code: 2, OOM: true}, log: fatal("crc mismatch"), isError: true},
		"a full disk":           {exit: harness.Exit{Code: 1}, log: fatal("no space left on device"), isError: true},
		"a port in use":         {exit: harness.Exit{Code: 1}, log: fatal("bind: address already in use"), isError: true},
		"an unknown flag":       {exit: harness.Exit{Code: 2}, log: "flag provided but not defined: -x\n", isError: true},
	} {
		got, err := classifyExit(c.exit, c.log)
		if (err != nil) != c.isError || got.Outcome != c.want || !strings.Contains(got.Text, c.text) {
			t.Errorf("%s: got %+v and %v; want %q with %q, or an error: %t", name, got, err, c.want, c.text, c.isError)
		}
	}
}

func TestExitOnAFullDiskAdvisesFreeingSpace(t *testing.T) {
	const log = `{"level":"fatal","msg":"failed to create WAL","error":"no space left on device"}` + "\n"
	_, err := classifyExit(harness.Exit{Code: 1}, log)
	if next := problem.Of(err).Next; !strings.Contains(next, "disk space") {
		t.Errorf("got the error %v with the remedy %q", err, next)
	}
}
