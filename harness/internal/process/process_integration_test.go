//go:build integration

package process_test

import (
	"net"
	"os"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/internal/process"
	"github.com/etcd-drill/etcd-drill/harness/internal/runtimetest"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// open returns a runtime that uses the embedded etcd, unless ETCD_DRILL_ETCD selects a different build.
func open(t *testing.T) harness.Runtime {
	t.Helper()
	etcd, _, err := release.Parse(os.Getenv("ETCD_DRILL_ETCD"), "../../..")
	check(t, err)
	return runtimeWith(t, process.Config{Etcd: etcd})
}

func TestProcesses(t *testing.T) {
	runtimetest.Run(t, open(t))
}

func listen(t *testing.T, address string) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	check(t, err)
	return listener
}
