//go:build integration

package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func startServingNode(t *testing.T, s *site) *node {
	t.Helper()
	const url = "http://127.0.0.1:" + clientPort
	return startNode(t, s, "m1", "--data-dir="+dataDir, "--listen-client-urls="+url, "--advertise-client-urls="+url)
}

func etcdctl(t *testing.T, args ...string) harness.Tool {
	return harness.Tool{
		Program: "etcdctl",
		Args:    args,
		Env:     []string{"ETCDCTL_DIAL_TIMEOUT=1m"},
		Connect: true,
		Dir:     t.TempDir(),
		File:    "snapshot.db",
		Output:  io.Discard,
	}
}

func TestToolNeedsAContainerOnlyWithVolumes(t *testing.T) {
	t.Parallel()
	for sharing, want := range map[Sharing]int{SharingBind: 0, SharingVolume: 2} {
		t.Run(string(sharing), func(t *testing.T) {
			s, record := openSite(t, Config{Sharing: sharing})
			n := startServingNode(t, s)
			before := len(recordedResources(t, record))
			save := etcdctl(t, "snapshot", "save", "snapshot.db")
			check(t, n.RunTool(t.Context(), save))
			if info, err := os.Stat(filepath.Join(save.Dir, save.File)); err != nil || info.Size() == 0 {
				t.Errorf("the snapshot is missing or empty: %v", err)
			}
			status := harness.Tool{Program: "etcdutl", Args: []string{"snapshot", "status", save.File}, Dir: save.Dir, File: save.File}
			status.Output = io.Discard
			check(t, n.RunTool(t.Context(), status))
			if created := recordedResources(t, record)[before:]; len(created) != want {
				t.Errorf("the tools created %q, want %d containers", created, want)
			}

			var output strings.Builder
			invalid := etcdctl(t, "--no-such-flag")
			invalid.Output = &output
			err := n.RunTool(t.Context(), invalid)
			if !errors.As(err, new(*harness.ExitError)) || !strings.Contains(output.String(), "--no-such-flag\n") {
				t.Errorf("invalid flag: got %v and the output %q, want an exit code and the flag", err, &output)
			}
			invalid.Program = "missing"
			if err := n.RunTool(t.Context(), invalid); !errors.Is(err, harness.ErrUnsupported) {
				t.Errorf("missing tool: got %v, want ErrUnsupported", err)
			}
			check(t, n.Signal(t.Context(), harness.Freeze))
			check(t, n.RunTool(t.Context(), etcdctl(t, "version")))
			check(t, n.Signal(t.Context(), harness.Kill))
			check(t, n.RunTool(t.Context(), status))
		})
	}
}

func TestCanceledToolExitsWithoutTheMember(t *testing.T) {
	t.Parallel()
	s, _ := openSite(t, Config{Sharing: SharingBind})
	n := startServingNode(t, s)
	awaitProcesses := func(want int) {
		t.Helper()
		condition := await.Condition{Name: fmt.Sprintf("%d processes", want), Timeout: 30 * time.Second}
		check(t, await.Until(t.Context(), condition, func(ctx context.Context) error {
			top, err := s.runtime.engine.ContainerTop(ctx, n.container.GetContainerID(), client.ContainerTopOptions{})
			if err == nil && len(top.Processes) != want {
				err = fmt.Errorf("got %q", top.Processes)
			}
			return err
		}))
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watch := etcdctl(t, "watch", "key")
	done := make(chan error, 1)
	go func() { done <- n.RunTool(ctx, watch) }()
	awaitProcesses(2)
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
	awaitProcesses(1)
}
