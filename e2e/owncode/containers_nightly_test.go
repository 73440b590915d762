//go:build e2e && nightly

package owncode_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// A container's disk gets a copy of the files that the user's code has restored.
func TestOwnCodeInContainers(t *testing.T) {
	runtest.Containers(t, false)
	t.Setenv("ETCD_DRILL_RUNTIME", "docker")
	t.Run("separate WAL and authentication", testCompressedSnapshot)
	t.Run("deltas", testSnapshotWithDeltas)
	t.Run("own peer URL", func(t *testing.T) { testOwnPeerURL(t, 3, true, "http") })
}
