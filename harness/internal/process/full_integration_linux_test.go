//go:build integration

package process_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/internal/process"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// The two members get less space than one WAL segment needs.
func TestFullDiskIsReported(t *testing.T) {
	needs.Root(t)
	small := t.TempDir()
	err := unix.Mount("tmpfs", small, "tmpfs", 0, "size=40m,mode=700")
	if errors.Is(err, unix.EPERM) {
		needs.Missing(t, "permission to mount a file system")
	}
	check(t, err)
	defer func() { check(t, unix.Unmount(small, 0)) }()
	rt := runtimeWith(t, process.Config{})
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(small, "work")})
	check(t, err)
	site, err := rt.Open(t.Context(), run)
	check(t, err)
	layout, err := harness.NewLayout(site, 2, identity.FreshToken())
	check(t, err)
	cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout})
	check(t, err)

	err = cluster.Start(t.Context())
	if err == nil {
		err = cluster.AwaitReady(t.Context(), time.Minute)
	}
	var exit *exitcause.ExitError
	if err == nil || !strings.Contains(err.Error(), "no space left on device") || !errors.As(err, &exit) || exit.Process != "m1" {
		t.Errorf("got %v, want m1 to exit because the disk is full", err)
	}

	check(t, site.Close(t.Context(), false))
	check(t, run.Close(false))
	remaining, err := rt.Left(t.Context(), run.ID())
	check(t, err)
	files, err := os.ReadDir(small)
	check(t, err)
	if len(remaining) > 0 || len(files) > 0 {
		t.Errorf("left on the full disk: %q, %v", remaining, files)
	}
}

// Another listener takes the port of a member that is not running.
func TestStartFailsIfPortIsInUse(t *testing.T) {
	rt := runtimeWith(t, process.Config{})
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work")})
	check(t, err)
	defer func() { check(t, run.Close(false)) }()
	site, err := rt.Open(t.Context(), run)
	check(t, err)
	defer func() { check(t, site.Close(t.Context(), false)) }()
	place, err := site.Place("m1")
	check(t, err)
	disk, err := site.NewDisk(t.Context(), "m1")
	check(t, err)
	node, err := site.NewNode(t.Context(), harness.NodeSpec{
		Name: "m1",
		Disk: disk,
		Args: []string{"--listen-client-urls=" + place.ListenClientURL, "--listen-peer-urls=" + place.ListenPeerURL},
	})
	check(t, err)

	listener := listen(t, strings.TrimPrefix(place.ListenPeerURL, "http://"))
	err = node.Start(t.Context())
	const want = "the port in --listen-peer-urls is in use"
	if !errors.Is(err, harness.ErrRuntime) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "start node m1") {
		t.Errorf("got %v, want ErrRuntime for m1 with %q", err, want)
	}
	check(t, listener.Close())
	check(t, node.Start(t.Context()))
}
