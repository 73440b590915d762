package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/assertions"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/goroutines"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// node runs etcd as a local process. All of its starts use the same disk and log file.
type node struct {
	site   *site
	spec   harness.NodeSpec
	binary string // path of the etcd binary
	disk   *disk
	mu     sync.Mutex          // held while a process is started or signaled
	proc   *subprocess.Process // the most recent process; nil before the first start
	host   *host               // that process's presence on the network; nil if it has no proxy
}

var (
	_ harness.Node       = (*node)(nil)
	_ harness.Confirming = (*node)(nil)
)

// errNotRunning indicates that the node's most recent process has exited.
var errNotRunning = errors.New("etcd is not running")

// name returns the process name that identifies the node. The process gets this name plus "/etcd" as argv[0], because a binary with an
// embedded etcd acts as etcd only if the last element of argv[0] is "etcd"; see linked.Main.
func (n *node) name() string { return subprocess.Name(n.site.run.ID(), n.spec.Name) }

func (n *node) logPath() string { return filepath.Join(n.site.logs(), n.spec.Name+".log") }

// Start starts etcd in the disk's directory. It fails if one of the ports is in use.
func (n *node) Start(ctx context.Context) error {
	if err := n.start(ctx); err != nil {
		return fmt.Errorf("start node %s: %w", n.spec.Name, err)
	}
	return nil
}

func (n *node) start(ctx context.Context) (err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.site.Enter(); err != nil {
		return err
	}
	defer n.site.Leave()
	if n.proc != nil && n.proc.Running() {
		return errors.New("etcd is already running")
	}
	host, args, err := n.site.network.connect(ctx, n.spec.Args)
	if err != nil {
		return err
	}
	defer func() {
		if host != nil && host != n.host { // the process has not started
			host.disconnect()
		}
	}()
	if listens := !slices.Contains(args, "--version"); listens {
		if err := requireFree(ctx, harness.ListenURLs(args)); err != nil {
			return err
		}
	}
	if err := n.disk.writeFiles(n.spec.Files); err != nil {
		return err
	}
	if err := n.site.run.Note("process", n.name()); err != nil {
		return err
	}
	if err := n.disk.setStateIfFaulty(faultydisk.Works); err != nil {
		return err
	}
	log, err := os.OpenFile(n.logPath(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }() // the child has its own descriptor
	env := append(environment(), assertions.Environment(n.site.runtime.cfg.Assertions, n.spec.Args, n.spec.NoAssertions)...)
	cmd := &exec.Cmd{
		Path:   n.binary,
		Args:   append([]string{n.name() + "/etcd"}, args...),
		Dir:    n.disk.memberDir(),
		Env:    append(env, subprocess.NameVariable+"="+n.name()),
		Stdout: log,
		Stderr: log,
	}
	if err := n.site.starter.Start(cmd); err != nil {
		return err
	}
	n.proc = subprocess.Track(cmd)
	n.host = host
	if host != nil {
		n.proc = host.follow(n.proc)
	}
	return nil
}

// Signal sends the signal to the node's process group. Freeze returns when the process has stopped.
func (n *node) Signal(ctx context.Context, s harness.Signal) error {
	signals := map[harness.Signal]syscall.Signal{
		harness.Terminate: syscall.SIGTERM,
		harness.Kill:      syscall.SIGKILL,
		harness.Freeze:    syscall.SIGSTOP,
		harness.Thaw:      syscall.SIGCONT,
		goroutines.Signal: syscall.SIGQUIT,
	}
	signal, known := signals[s]
	if s == harness.Isolate || s == harness.Rejoin {
		return n.setIsolated(s == harness.Isolate)
	}
	if !known {
		return harness.Unsupported("unknown signal")
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	proc, err := n.runningProcess()
	if err == nil {
		err = subprocess.SignalGroup(proc.PID, signal)
	}
	if err == nil && s == harness.Kill {
		// A process that is blocked on a hanging disk cannot exit, even after SIGKILL. Failing the disk unblocks it.
		err = n.disk.setStateIfFaulty(faultydisk.Fails)
	}
	if err == nil && s == harness.Freeze {
		condition := await.Condition{Name: "the process to pause", Interval: time.Millisecond, Timeout: 10 * time.Second}
		err = await.Until(ctx, condition, func(context.Context) error { return subprocess.CheckStopped(proc.PID) })
	}
	return err
}

// ConfirmSignal implements harness.Confirming.
func (n *node) ConfirmSignal(_ context.Context, s harness.Signal) error {
	if s == harness.Isolate {
		return n.checkIsolated()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	proc, err := n.runningProcess()
	if err != nil {
		return err
	}
	return subprocess.CheckStopped(proc.PID)
}

// runningProcess returns the node's process if it is running. The caller must hold n.mu.
func (n *node) runningProcess() (*subprocess.Process, error) {
	switch {
	case n.proc == nil:
		return nil, harness.ErrNeverStarted
	case !n.proc.Running():
		return nil, errNotRunning
	}
	return n.proc, nil
}

// Wait blocks until the node's process exits. It cannot detect an OOM kill.
func (n *node) Wait(ctx context.Context) (harness.Exit, error) {
	n.mu.Lock()
	proc := n.proc
	n.mu.Unlock()
	if proc == nil {
		return harness.Exit{}, harness.ErrNeverStarted
	}
	select {
	case <-proc.Exited:
		return harness.Exit{Code: subprocess.ExitCode(proc.State), At: proc.ExitTime}, nil
	case <-ctx.Done():
		return harness.Exit{}, context.Cause(ctx)
	}
}

// kill kills the process if it is running and waits for it to exit.
func (n *node) kill(ctx context.Context) error {
	err := n.Signal(ctx, harness.Kill)
	if errors.Is(err, harness.ErrNeverStarted) || errors.Is(err, errNotRunning) || errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	if err == nil {
		_, err = n.Wait(ctx)
	}
	return err
}

// Endpoint returns the listen URLs from the node's flags.
func (n *node) Endpoint(context.Context) (harness.Endpoint, error) {
	n.mu.Lock()
	_, err := n.runningProcess()
	n.mu.Unlock()
	endpoint := harness.ListenURLs(n.spec.Args)
	if err == nil && (endpoint.Client == "" || endpoint.Peer == "") {
		err = errors.New("the node's flags must include both --listen-client-urls and --listen-peer-urls")
	}
	return endpoint, err
}

// Logs returns the node's output so far.
func (n *node) Logs(context.Context) (io.ReadCloser, error) {
	n.mu.Lock()
	started := n.proc != nil
	n.mu.Unlock()
	if !started {
		return nil, harness.ErrNeverStarted
	}
	log, err := os.Open(n.logPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, harness.ErrNeverStarted
	}
	if err != nil {
		return nil, err
	}
	return log, nil
}
