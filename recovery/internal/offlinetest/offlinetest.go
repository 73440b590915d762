// Package offlinetest makes a worker of the test binary, for tests of the rooms that need one. Only tests import it.
package offlinetest

import (
	"fmt"
	"log/slog"
	"os"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery/internal/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// workerEnv makes a test binary a worker.
const workerEnv = "ETCD_DRILL_TEST_WORKER"

// Main is the TestMain of a package whose tests start workers: a test binary that was started as one serves, and runs no test.
func Main(m *testing.M) {
	if os.Getenv(workerEnv) == "" {
		os.Exit(m.Run())
	}
	if err := offline.Serve(os.Stdin, os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Worker is this test binary, see Main.
func Worker(t *testing.T) offline.Worker {
	t.Helper()
	program, err := os.Executable()
	recoverytest.Check(t, err)
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	return offline.Worker{Path: program, Env: []string{workerEnv + "=serve"}, Log: log, Scratch: t.TempDir()}
}
