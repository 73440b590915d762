package exitcause

import (
	"strings"
	"testing"
	"time"
)

func TestLastFailure(t *testing.T) {
	const (
		stamp = "2026-12-29T10:00:00Z"
		fatal = `{"level":"panic","ts":"` + stamp + `","msg":"no backend","error":"no snap.db"}` + "\n"
	)
	for log, want := range map[string]string{
		fatal + "panic: no backend\n":                                           "panic: no backend: no snap.db",
		fatal + `{"level":"info","msg":"ready to serve client requests"}`:       "",
		`{"level":"info","ts":"` + stamp + `"}` + "\npanic: bad page":           "panic: bad page",
		"2026-12-29T11:00:00+0100 h etcd[1]: flag provided but not defined: -x": "flag provided but not defined: -x",
		stamp + " stderr P panic: a\n" + stamp + " stderr F b":                  "panic: ab",
		stamp + " h etcd[1]: 2026-12-29 03:00:00.123456 C | etcdmain: no":       "etcdmain: no",
		`{"level":"warn","ts":"` + stamp + `","msg":"failed to verify flags"}`:  "failed to verify flags",
		`{"level":"warn","msg":"slow"}`:                                         "",
	} {
		at, got := LastFailure(log)
		if got != want || (at.UTC().Format(time.RFC3339) == stamp) != (want != "") {
			t.Errorf("%q: got %q at %v, want %q", log, got, at, want)
		}
	}
}

func TestFlagErrorIsTheLineBeforeTheHelp(t *testing.T) {
	const rejection = `invalid value "2s" for flag -election-timeout: parse error`
	const earlier = `{"level":"info","msg":"flag provided but not defined"}` + "\n"
	for output, want := range map[string]string{earlier + rejection + "\nUsage:\n\n  etcd [flags]\n": rejection, earlier: ""} {
		if got := FlagError(strings.NewReader(output)); got != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}
