package inside

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// startRequest says how to start etcd.
type startRequest struct {
	Args  []string          `json:"args"`
	Files map[string][]byte `json:"files"`
}

// Exit tells how etcd ended: 128 and the signal for a process that died of one.
type Exit struct {
	Code int       `json:"code"`
	OOM  bool      `json:"oom,omitempty"` // the kernel killed it for its memory
	At   time.Time `json:"at"`
}

// etcd is the one etcd of the pod. Its output is that of the container.
type etcd struct {
	mu     sync.Mutex
	life   *subprocess.Process // nil before the first start
	killed int                 // killedForMemory at that start
}

var errNotRunning = errors.New("it is not running")

func (e *etcd) start(args []string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.life != nil && e.life.Running() {
		return errors.New("it is running")
	}
	cmd := exec.Command("etcd", args...) //nolint:noctx // it lives until it is signalled
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	killed := killedForMemory()
	if err := cmd.Start(); err != nil {
		return err
	}
	e.life, e.killed = subprocess.Follow(cmd), killed
	return nil
}

// killedForMemory counts the processes of this container that the kernel has killed for their memory; 0 where it does not say.
func killedForMemory() (count int) {
	for _, path := range []string{"/sys/fs/cgroup/memory.events", "/sys/fs/cgroup/memory/memory.oom_control"} {
		text, _ := os.ReadFile(path) // each version of cgroups has one of them
		for line := range strings.Lines(string(text)) {
			_, _ = fmt.Sscanf(line, "oom_kill %d\n", &count) // other lines do not match
		}
	}
	return count
}

// send signals etcd. It returns from a SIGSTOP when all threads have stopped: on a busy machine etcd answers for milliseconds more.
func (e *etcd) send(ctx context.Context, signal syscall.Signal) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.life == nil || !e.life.Running() {
		return errNotRunning
	}
	pid := e.life.PID
	if err := unix.Kill(pid, signal); err != nil || signal != syscall.SIGSTOP {
		return err
	}
	return await.Until(ctx, await.Condition{Name: "its stop", Interval: time.Millisecond, Timeout: time.Minute}, func(context.Context) error {
		return subprocess.CheckStopped(pid)
	})
}

// end asks etcd to stop, and waits for that.
func (e *etcd) end(ctx context.Context) error {
	err := e.send(ctx, syscall.SIGTERM)
	if errors.Is(err, errNotRunning) {
		return nil
	}
	if err == nil {
		<-e.life.Ended
	}
	return err
}

func (s *server) signal(_ http.ResponseWriter, r *http.Request) error {
	number, err := strconv.Atoi(r.URL.Query().Get("name"))
	if err != nil {
		return err
	}
	return s.etcd.send(r.Context(), syscall.Signal(number))
}

// exit answers when etcd has ended.
func (s *server) exit(w http.ResponseWriter, r *http.Request) error {
	s.etcd.mu.Lock()
	life, killed := s.etcd.life, s.etcd.killed
	s.etcd.mu.Unlock()
	if life == nil {
		return errors.New("it was never started")
	}
	select {
	case <-life.Ended:
		exit := Exit{Code: subprocess.ExitCode(life.State), At: life.At}
		exit.OOM = exit.Code == 128+int(syscall.SIGKILL) && killedForMemory() > killed
		return json.NewEncoder(w).Encode(exit)
	case <-r.Context().Done():
		return r.Context().Err()
	}
}

// codeTrailer carries the exit code of a program behind its output.
const codeTrailer = "Exit-Code"

// run runs a program beside the data, and ends it if the client goes.
func (s *server) run(w http.ResponseWriter, r *http.Request) error {
	var command []string
	if err := json.NewDecoder(r.Body).Decode(&command); err != nil {
		return err
	}
	defer os.RemoveAll(inputDir) //nolint:errcheck // it takes room, and ends with the volume
	cmd := exec.CommandContext(r.Context(), command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = w, w
	cmd.WaitDelay = 5 * time.Second
	w.Header().Set("Trailer", codeTrailer)
	err := cmd.Run()
	if cmd.ProcessState == nil {
		return fmt.Errorf("run %s: %w", command[0], err)
	}
	w.Header().Set(codeTrailer, strconv.Itoa(subprocess.ExitCode(cmd.ProcessState)))
	return nil
}
