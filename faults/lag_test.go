package faults

import "testing"

func TestParseMaxLogEntries(t *testing.T) {
	for line, want := range map[string]uint64{
		`{"msg":"starting an etcd server","snapshot-count":10000,"max-wals":5,"snapshot-catchup-entries":5000}`: 15000,
		"2026-12-21 14:48:15.611806 I | embed: snapshot count = 1000":                                           6000, // etcd 3.4
	} {
		if got, err := parseMaxLogEntries(line); err != nil || got != want {
			t.Errorf("%s: got %d, %v, want %d", line, got, err, want)
		}
	}
}
