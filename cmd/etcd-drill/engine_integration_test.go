//go:build integration

package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ops/doctor"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runrecord"
)

// fakeEngine is a container engine that describes itself and has no containers.
type fakeEngine struct {
	os       string // the operating system of its containers
	hasImage bool   // whether it has every image, or none

	host              string
	connections       atomic.Int32
	sawTestcontainers atomic.Bool // whether the testcontainers client has sent a request
}

// start serves the engine on a Unix socket until the test ends.
func (e *fakeEngine) start(t *testing.T) *fakeEngine {
	t.Helper()
	dir, err := os.MkdirTemp("", "engine") //nolint:usetesting // t.TempDir's path can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // the directory is empty
	socket := filepath.Join(dir, "sock")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: e}} //nolint:gosec // a test server
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			e.connections.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	e.host = "unix://" + socket
	return e
}

func (e *fakeEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.UserAgent(), "tc-go/") {
		e.sawTestcontainers.Store(true)
	}
	w.Header().Set("Api-Version", "1.44")
	w.Header().Set("Content-Type", "application/json")
	body := "{}"
	switch path := r.URL.Path; {
	case strings.HasSuffix(path, "/version"):
		body = fmt.Sprintf(`{"Version": "28.0.0", "Os": %q, "Arch": %q}`, e.os, runtime.GOARCH)
	case strings.HasSuffix(path, "/containers/json"), strings.HasSuffix(path, "/networks"):
		body = "[]"
	case strings.Contains(path, "/images/") && !e.hasImage:
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, body)
}

// command returns an etcd-drill command whose DOCKER_HOST is the engine.
func (e *fakeEngine) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := userCommand(t, args...)
	cmd.Env = append(cmd.Env, "DOCKER_HOST="+e.host, "HOME="+t.TempDir(), envRuntime+"=")
	cmd.Env = append(cmd.Env, "DOCKER_CONFIG=", "DOCKER_CONTEXT=", "DOCKER_CERT_PATH=")
	return cmd
}

// runDoctor runs a doctor command and returns the runtime that it selects and its finding for the container engine.
func runDoctor(t *testing.T, cmd *exec.Cmd) (string, doctor.Finding) {
	t.Helper()
	cmd.Args = append(cmd.Args, "-w", "json")
	output, runErr := cmd.Output()
	var diagnosis doctor.Diagnosis
	if err := json.Unmarshal(output, &diagnosis); err != nil {
		t.Fatalf("%q: %v", cmd.Args, errors.Join(runErr, err))
	}
	return diagnosis.Runtime, diagnosis.Findings[0]
}

func TestProcessRuntimeDoesNotContactEngine(t *testing.T) {
	t.Parallel()
	engine := (&fakeEngine{os: runtime.GOOS}).start(t)
	selected, finding := runDoctor(t, engine.command(t, "doctor", "--runtime", "process"))
	if selected != "process" || finding.State != doctor.Unknown {
		t.Errorf("got runtime %q and %+v, want the process runtime and an unchecked engine", selected, finding)
	}
	for _, flags := range []string{"", "--dry-run", "--cache", "--older-than 1h", "--force --run " + harness.NewRunID()} {
		requireExit(t, engine.command(t, strings.Fields("clean --runtime process "+flags)...), exitPassed)
	}
	if n := engine.connections.Load(); n != 0 {
		t.Errorf("the engine received %d connections, want none", n)
	}
	requireExit(t, engine.command(t, "clean"), exitPassed)
	if engine.connections.Load() == 0 {
		t.Error("clean without --runtime did not contact the engine")
	}
}

func TestDoctorSelectsRuntimeForEnginePlatform(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		engine      *fakeEngine
		flags, want string
	}{
		"the same platform":    {&fakeEngine{os: runtime.GOOS}, "", "docker"},
		"a different platform": {&fakeEngine{os: "plan9"}, "", "process"},
		"the official image":   {&fakeEngine{os: "plan9", hasImage: true}, "", "docker"},
		"an explicit runtime":  {&fakeEngine{os: "plan9"}, "--runtime docker", "docker"},
	} {
		if got, finding := runDoctor(t, c.engine.start(t).command(t, strings.Fields("doctor "+c.flags)...)); got != c.want {
			t.Errorf("%s: got runtime %q and %+v, want %s", name, got, finding, c.want)
		}
	}
}

// The fake engine cannot run containers, so the check passes only with local processes.
func TestAutoUsesLocalProcessesIfEngineCannotRunEmbeddedEtcd(t *testing.T) {
	t.Parallel()
	engine := (&fakeEngine{os: "plan9"}).start(t)
	requireExit(t, engine.command(t, "check", realSnapshot(t), "--members", "1", "--etcd", "3.7"), exitPassed)
}

// If testcontainers does not know the context's engine, it searches for another one, and fails if there is none.
func TestDockerContextSelectsEngine(t *testing.T) {
	t.Parallel()
	engine := (&fakeEngine{os: runtime.GOOS}).start(t)
	configDir := t.TempDir()
	metaDir := filepath.Join(configDir, "contexts", "meta", fmt.Sprintf("%x", sha256.Sum256([]byte("colima"))))
	err := errors.Join(
		os.MkdirAll(metaDir, 0o700),
		os.WriteFile(filepath.Join(metaDir, "meta.json"), fmt.Appendf(nil, `{"Endpoints": {"docker": {"Host": %q}}}`, engine.host), 0o600),
		os.WriteFile(filepath.Join(configDir, "config.json"), []byte(`{"currentContext": "colima"}`), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	cmd := engine.command(t, "doctor")
	cmd.Env = append(cmd.Env, "DOCKER_HOST=", "DOCKER_CONFIG="+configDir)
	if selected, finding := runDoctor(t, cmd); selected != "docker" || !strings.Contains(finding.Detail, engine.host) {
		t.Errorf("got runtime %q and %+v, want the context's engine", selected, finding)
	}
	if !engine.sawTestcontainers.Load() {
		t.Error("testcontainers did not use the context's engine")
	}
}

func TestCorruptDockerConfigIsAnError(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "config.json")
	if err := os.WriteFile(path, []byte(`{"currentContext": "coli`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"doctor"}, {"clean"}, {"check", realSnapshot(t)}} {
		cmd := userCommand(t, args...)
		cmd.Env = append(cmd.Env, "DOCKER_HOST=", "DOCKER_CONTEXT=", "DOCKER_CONFIG="+filepath.Dir(path), envRuntime+"=")
		if output := requireExit(t, cmd, exitNoVerdict); !strings.Contains(output, path) {
			t.Errorf("%s: got %q, want it to contain %s", args[0], output, path)
		}
	}
}

func TestCleanWithProcessRuntimeRemovesDeadContainerRun(t *testing.T) {
	t.Parallel()
	engine := (&fakeEngine{os: runtime.GOOS}).start(t)
	stateDir := t.TempDir()
	id := harness.NewRunID()
	record := fmt.Appendf(nil, `{"run": %q, "runtime": "docker"}`+"\n", id)
	if err := os.WriteFile(filepath.Join(stateDir, id+".jsonl"), record, 0o600); err != nil {
		t.Fatal(err)
	}
	clean := engine.command(t, "clean", "--runtime", "process")
	clean.Env = append(clean.Env, "ETCD_DRILL_STATE_DIR="+stateDir)
	requireExit(t, clean, exitPassed)
	if runrecord.Exists(stateDir, id) {
		t.Error("the run was not removed")
	}
}

func TestCleanDoesNotDenyARunThatItCannotRemove(t *testing.T) {
	t.Parallel()
	engine := (&fakeEngine{os: runtime.GOOS}).start(t)
	stateDir := t.TempDir()
	id := harness.NewRunID()
	record := fmt.Appendf(nil, `{"run": %q, "runtime": "docker", "engine": {"id": "other", "host": "unix:///other.sock"}}`+"\n", id)
	if err := os.WriteFile(filepath.Join(stateDir, id+".jsonl"), record, 0o600); err != nil {
		t.Fatal(err)
	}
	clean := engine.command(t, "clean")
	clean.Env = append(clean.Env, "ETCD_DRILL_STATE_DIR="+stateDir)
	if output := requireExit(t, clean, exitNoVerdict); strings.Contains(output, "nothing to clean") || !strings.Contains(output, id) {
		t.Errorf("got %q, want only an error about run %s", output, id)
	}
}
