package main

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestEmbeddedEtcdIsDefaultVersion(t *testing.T) {
	t.Parallel()
	if got := linked.Etcd().Version; got != release.Default {
		t.Errorf("got embedded etcd %s, want the default version %s", got, release.Default)
	}
}

// Importing etcd's commands enables cobra's prefix matching. If it stayed on, we would have to keep supporting every abbreviation.
func TestCommandsAreNotAbbreviated(t *testing.T) {
	t.Parallel()
	if out, err := program(t, "versio").CombinedOutput(); err == nil {
		t.Errorf("etcd-drill versio succeeded with output %q, want an error", out)
	}
}
