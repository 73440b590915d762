//go:build integration

package docker_test

import (
	"os"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/internal/docker"
	"github.com/etcd-drill/etcd-drill/harness/internal/runtimetest"
	"github.com/etcd-drill/etcd-drill/harness/linked"
)

func TestMain(m *testing.M) {
	linked.Main()
	os.Exit(m.Run())
}

func open(t *testing.T, cfg docker.Config) harness.Runtime {
	t.Helper()
	cfg = docker.WithTestDefaults(t, cfg)
	cfg.Progress = func(line string) { t.Log(line) }
	runtime, err := docker.New(t.Context(), cfg)
	docker.NeedEngine(t, err)
	t.Cleanup(func() {
		if err := runtime.Close(); err != nil {
			t.Error(err)
		}
	})
	return runtime
}

func TestBindMountsAndAddresses(t *testing.T) {
	t.Parallel()
	runtimetest.Run(t, open(t, docker.Config{Sharing: docker.SharingBind, Reach: docker.ReachAddress}))
}
