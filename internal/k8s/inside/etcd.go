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

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdflag"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// startRequest is the body of a request to start etcd.
type startRequest struct {
	Args  []string          `json:"args"`
	Env   []string          `json:"env,omitempty"`
	Files map[string][]byte `json:"files"`
}

// Exit is etcd's exit status. If etcd was killed, Code is 128 plus the signal number.
type Exit struct {
	Code int       `json:"code"`
	OOM  bool      `json:"oom,omitempty"` // killed by the OOM killer
	At   time.Time `json:"at"`
}

// etcd manages the pod's etcd process, whose output goes to the container log.
type etcd struct {
	mu       sync.Mutex
	proc     *subprocess.Process // nil before the first start
	oomKills int                 // result of oomKillCount at the last start
}

var errNotRunning = errors.New("etcd is not running")

func (e *etcd) start(args, env []string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.proc != nil && e.proc.Running() {
		return errors.New("etcd is already running")
	}
	cmd := exec.Command("etcd", args...) //nolint:noctx // runs until it receives a signal
	cmd.Env = append(etcdflag.WithoutConflicts(cmd.Environ(), args), env...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	oomKills := oomKillCount()
	if err := cmd.Start(); err != nil {
		return err
	}
	e.proc = subprocess.Track(cmd)
	e.oomKills = oomKills
	return nil
}

// oomKillCount returns the number of OOM kills in this container, or 0 if it is unknown.
func oomKillCount() (count int) {
	for _, path := range []string{"/sys/fs/cgroup/memory.events", "/sys/fs/cgroup/memory/memory.oom_control"} {
		text, _ := bounded.ReadFile(path, bounded.Record) // cgroup v2 and v1 each have only one of the files
		for line := range strings.Lines(string(text)) {
			_, _ = fmt.Sscanf(line, "oom_kill %d\n", &count) // other lines do not match
		}
	}
	return count
}

// send sends a signal to etcd. After SIGSTOP it waits until all threads have stopped, because the signal is delivered asynchronously and
// etcd can keep responding for a few milliseconds on a busy machine.
func (e *etcd) send(ctx context.Context, signal syscall.Signal) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.proc == nil || !e.proc.Running() {
		return errNotRunning
	}
	pid := e.proc.PID
	if err := unix.Kill(pid, signal); err != nil || signal != syscall.SIGSTOP {
		return err
	}
	condition := await.Condition{Name: "etcd to pause", Interval: time.Millisecond, Timeout: time.Minute}
	return await.Until(ctx, condition, func(context.Context) error {
		return subprocess.CheckStopped(pid)
	})
}

// stop shuts etcd down gracefully and waits for it to exit.
func (e *etcd) stop(ctx context.Context) error {
	err := e.send(ctx, syscall.SIGTERM)
	if errors.Is(err, errNotRunning) {
		return nil
	}
	if err == nil {
		<-e.proc.Exited
	}
	return err
}

// signal sends etcd the signal whose number is in the "name" query parameter.
func (s *server) signal(_ http.ResponseWriter, r *http.Request) error {
	number, err := strconv.Atoi(r.URL.Query().Get("name"))
	if err != nil {
		return err
	}
	return s.etcd.send(r.Context(), syscall.Signal(number))
}

// exit responds with the exit status once etcd has exited.
func (s *server) exit(w http.ResponseWriter, r *http.Request) error {
	s.etcd.mu.Lock()
	proc := s.etcd.proc
	oomKills := s.etcd.oomKills
	s.etcd.mu.Unlock()
	if proc == nil {
		return errors.New("etcd was never started")
	}
	select {
	case <-proc.Exited:
		exit := Exit{Code: subprocess.ExitCode(proc.State), At: proc.ExitTime}
		// The drill also sends SIGKILL, so attribute it to the OOM killer only if the cgroup's counter has increased since the start.
		killed := exit.Code == 128+int(syscall.SIGKILL)
		exit.OOM = killed && oomKillCount() > oomKills
		return json.NewEncoder(w).Encode(exit)
	case <-r.Context().Done():
		return r.Context().Err()
	}
}

// codeTrailer is the HTTP trailer that carries a command's exit code.
const codeTrailer = "Exit-Code"

// run runs a command and streams its output. The command is killed if the client disconnects.
func (s *server) run(w http.ResponseWriter, r *http.Request) error {
	var command []string
	if err := json.NewDecoder(r.Body).Decode(&command); err != nil {
		return err
	}
	defer filetree.RemoveAll(inputDir) //nolint:errcheck // only frees space; the input is removed with the volume at the latest
	cmd := exec.CommandContext(r.Context(), command[0], command[1:]...)
	cmd.Env = etcdflag.WithoutConflicts(cmd.Environ(), command[1:])
	cmd.Stdout = w
	cmd.Stderr = w
	cmd.WaitDelay = 5 * time.Second
	w.Header().Set("Trailer", codeTrailer)
	err := cmd.Run()
	if cmd.ProcessState == nil {
		return fmt.Errorf("run %s: %w", command[0], err)
	}
	w.Header().Set(codeTrailer, strconv.Itoa(subprocess.ExitCode(cmd.ProcessState)))
	return nil
}
