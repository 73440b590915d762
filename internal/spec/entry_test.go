package spec

import (
	"slices"
	"testing"
)

func TestEtcdFlagsMayHaveDashes(t *testing.T) {
	s := DefaultSpec()
	s.EtcdFlags = "--snapshot-count=100  -max-wals=1 max-snapshots=2"
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
	if got, want := Resolved(s).EtcdArgs(), []string{"--snapshot-count=100", "--max-wals=1", "--max-snapshots=2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, s.EtcdFlags = range []string{"--data-dir=/a", "--snapshot-count 100", "--"} {
		if s.Check() == nil {
			t.Errorf("%q was accepted", s.EtcdFlags)
		}
	}
}
