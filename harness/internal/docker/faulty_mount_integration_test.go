//go:build integration

package docker

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runrecord"
)

// If the mount has not propagated, Podman binds an ordinary directory instead.
func TestOrdinaryDirectoryIsNotTakenForAFaultyDisk(t *testing.T) {
	s, _ := openSite(t, Config{Program: linked.Etcd().Program, Sharing: SharingBind})
	if err := s.runtime.checkFaultyDisks(); err != nil {
		needs.Missing(t, "faulty disks: "+err.Error())
	}
	check(t, s.mountFaultyDisks(t.Context()))
	check(t, os.Remove(filepath.Join(s.bindRoot.Dir(), "_probe")))
	s.faulty.path = s.bindRoot.Dir()
	if err := s.checkPropagated(t.Context()); err == nil || !strings.Contains(err.Error(), "bypassed the faulty disk") {
		t.Errorf("got %v, want an error about a write that bypassed the disk", err)
	}
}

// The record must exist before the resources do, because the process can be killed at any time.
func TestDiskProbeIsRecordedInTheStateDirectory(t *testing.T) {
	state := t.TempDir()
	runtime, err := New(t.Context(), WithTestDefaults(t, Config{Program: linked.Etcd().Program, StateDir: state}))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, runtime.Close()) })
	if err := runtime.checkFaultyDisks(); err != nil {
		needs.Missing(t, "faulty disks: "+err.Error())
	}
	probing, finished := context.WithCancel(t.Context())
	var probeErr error
	go func() {
		probeErr = runtime.ProbeFaultyDisks(t.Context())
		finished()
	}()
	waitErr := await.Until(probing, await.Condition{Name: "a recorded run"}, func(context.Context) error {
		ids, err := runrecord.LivingIDs(state)
		if err == nil && len(ids) == 0 {
			err = errors.New("there is none")
		}
		return err
	})
	<-probing.Done()
	check(t, errors.Join(waitErr, probeErr))
	if entries, err := os.ReadDir(state); err != nil || len(entries) > 0 {
		t.Errorf("got %v and %v in the state directory, want nothing", entries, err)
	}
}
