package scenario

import (
	"strings"
	"testing"
)

func TestRolloutWarnings(t *testing.T) {
	for _, c := range []struct {
		builds, steps string
		hasAuth       bool
		want          string // a part of the only warning, or "" for none
	}{
		{"3.5.31,3.6", "upgrade: m1; upgrade: all", false, "3.5.32"},
		{"3.5.32,3.6", "upgrade: all", true, ""},
		{"3.5,3.6,3.7", "upgrade: all; upgrade: all", false, ""},
		{"3.6.10,3.7", "upgrade: {members: all, by: replacement}", false, "3.6.11"},
		{"3.6.11,3.7", "upgrade: all", false, ""},
		{"3.5.21,3.5.37,3.6", "upgrade: all; upgrade: all", false, ""},
		{"3.5.21,3.5.37,3.6", "upgrade: m1; upgrade: m1", false, "from 3.5.21"},
		{"3.5.21,3.6", "backup: a; restore: a", false, ""},
		{"3.4.23,3.5", "upgrade: all", true, "authentication"},
		{"3.4.23,3.5", "upgrade: all", false, ""},
		{"3.7,3.7", "partition: m1; upgrade: all; heal: all", false, `NO VERDICT, because "upgrade: all" skips m1`},
		{"3.6,3.7", "wipe: m3; upgrade: all", false, "skips m3, which has lost its data"},
		{"3.6,3.7", "wipe: m3; upgrade: {members: all, by: replacement}", false, ""},
		{"3.7", "wipe: m3; restart: {members: all, etcd-flag: [max-wals=7]}", false, "skips m3"},
		{"3.7,3.7", "partition: follower; upgrade: all", false, "skips m"},
		{"3.7,3.7", "upgrade: all; pause: m2; downgrade: [m1, m2]", false, "skips m2"},
		{"3.7", "kill: m3; restart: {members: all, etcd-flag: [max-wals=7]}", false, "skips m3"},
		{"3.7,3.7", "upgrade: m1; partition: m1; upgrade: all", false, ""},
		{"3.7,3.7", "partition: m1; upgrade: m2", false, ""},
		{"3.7,3.7", "kill: m1; upgrade: all", false, ""},
	} {
		s := withBuilds(t, c.builds, c.steps, "")
		if err := s.Check(3); err != nil {
			t.Fatal(err)
		}
		got := s.Warnings(Run{Members: 3, HasAuth: c.hasAuth})
		if len(got) != min(len(c.want), 1) || len(got) == 1 && !strings.Contains(got[0].Text, c.want) {
			t.Errorf("%s on %s: got %v, want %q", c.steps, c.builds, got, c.want)
		}
	}
}
