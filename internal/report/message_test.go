package report

import (
	"slices"
	"testing"
)

func TestSplitMessage(t *testing.T) {
	for text, want := range map[string]message{
		"after step 7 (line 9, restore: {name: a, bump: 1}): recover: boot restored cluster: the restored cluster is not serving requests: " +
			"wait for the first acknowledged write: no leader. Check the logs | Goroutine dumps: a.txt": {
			problem: "the restored cluster is not serving requests",
			evidence: []string{
				"after step 7 (line 9, restore: {name: a, bump: 1})", "wait for the first acknowledged write: no leader", "Goroutine dumps: a.txt",
			},
			remedies:    []string{"Check the logs"},
			isShortened: true,
		},
		"collect evidence: read keys from m2: send request: rpc error: EOF": {
			problem:     "read keys from m2: send request: rpc error: EOF",
			isShortened: true,
		},
		"step 2 (heal: m1), with m1 on etcd 3.6.1 (host:5000/etcd): m1 exited with code 1. Last log lines: | error: a: crc | fatal: b: crc": {
			problem:  "m1 exited with code 1",
			evidence: []string{"in step 2 (heal: m1), with m1 on etcd 3.6.1 (host:5000/etcd)", "fatal: b: crc"},
		},
		`r.sh failed to restore m1: exit code 1; last output: open x: open y: denied`: {
			problem:  "r.sh failed to restore m1: exit code 1",
			evidence: []string{"open x: open y: denied"},
		},
		`the key "a. B: read c: d" is missing. Its lease remains`: {
			problem:  `the key "a. B: read c: d" is missing`,
			evidence: []string{"Its lease remains"},
		},
		"": {},
	} {
		got := splitMessage(text)
		hasSameLines := slices.Equal(got.evidence, want.evidence) && slices.Equal(got.remedies, want.remedies)
		if got.problem != want.problem || !hasSameLines || got.isShortened != want.isShortened {
			t.Errorf("%s\n got %#v\nwant %#v", text, got, want)
		}
	}
}
