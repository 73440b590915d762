package kube

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

func TestCloseRestartsMachinesBeforeItUsesTheAPIServer(t *testing.T) {
	started := filepath.Join(t.TempDir(), "started")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(started); err != nil {
			t.Error("the API server was contacted before its node was started")
		}
		new(fakeAPIServer).ServeHTTP(w, r)
	}))
	defer server.Close()
	client, err := kubeclient.NewLocal(server.URL, "", nil)
	must(t, err)
	// The stopped machine's name is a file path, so that starting the machine creates the file that the server checks for.
	runtime := &Runtime{api: client, cfg: Config{LoseNode: `touch "$NODE"`}}
	s := &site{runtime: runtime, run: new(harness.Run), stoppedMachines: []string{started}}
	must(t, s.Close(t.Context(), false))
}

func TestNodeCommandMayLeaveABackgroundProcess(t *testing.T) {
	runtime := &Runtime{cfg: Config{LoseNode: "sleep 3 &"}}
	must(t, runtime.runNodeCommand(t.Context(), "n1", actionStart))
}

func TestStopCommandFinishesAfterCancellation(t *testing.T) {
	// The machine's name is the prefix of two named pipes, through which the test pauses the command.
	machine := filepath.Join(t.TempDir(), "n1")
	must(t, exec.CommandContext(t.Context(), "mkfifo", machine+".started", machine+".resume").Run())
	resume, err := os.OpenFile(machine+".resume", os.O_RDWR, 0)
	must(t, err)
	defer resume.Close() //nolint:errcheck // nothing is buffered
	runtime := &Runtime{cfg: Config{LoseNode: `echo >"$NODE.started"; head -n 1 "$NODE.resume"`}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- runtime.stopMachine(ctx, machine) }()
	_, err = os.ReadFile(machine + ".started")
	must(t, err)
	cancel()
	_, err = resume.WriteString("\n")
	must(t, err)
	must(t, <-stopped)
}
