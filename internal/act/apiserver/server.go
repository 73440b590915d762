// Package apiserver runs a local kube-apiserver against a drill's etcd cluster. It checks that every Kubernetes object in a restored
// backup can be read, and that the server and its clients agree with etcd after a restore.
//
// The server can connect only to its etcd. It cannot reach the webhooks, kubelets or aggregated API servers that its objects refer to.
package apiserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Config specifies the kube-apiserver to run and the etcd that it uses.
type Config struct {
	Binary string // path of the kube-apiserver binary
	RunID  string // the run that the process belongs to
	Dir    string // directory for its files, which the caller removes
	Log    string // path of a new file for its output, without encryption keys
	Etcd   Etcd
	// ServiceRange is the cluster's --service-cluster-ip-range.
	ServiceRange string
	// Encryption is the path of the cluster's EncryptionConfiguration file, if it has one.
	Encryption string
	// Writable allows clients to write. Otherwise they can only read.
	Writable bool
}

// Etcd specifies how to connect to an etcd cluster.
type Etcd struct {
	URLs   []string
	Prefix string // the API server's key prefix, for example "/registry"
	// The CA certificate, client certificate and client key are PEM-encoded. They are empty without TLS.
	Authority   []byte
	Certificate []byte
	Key         []byte
}

// Server is a running kube-apiserver.
type Server struct {
	*Client
	release func() // releases the thread that started the process; idempotent
	process *subprocess.Process

	// logDone is closed when all output is in the log. reason and logErr are set by then.
	logDone chan struct{}
	reason  string // the last failure message in the output
	logErr  error
}

// Start starts a kube-apiserver without waiting for it to respond. The caller must stop it before stopping etcd, because a kube-apiserver
// does not shut down without etcd.
func Start(ctx context.Context, cfg Config) (*Server, error) {
	s := &Server{}
	if err := s.start(ctx, cfg); err != nil {
		return nil, fmt.Errorf("start kube-apiserver: %w", err)
	}
	return s, nil
}

func (s *Server) start(ctx context.Context, cfg Config) (err error) {
	var secrets *redactor
	if cfg.Encryption != "" {
		if secrets, err = readEncryption(cfg.Encryption); err != nil {
			return err
		}
		if cfg.Encryption, err = filepath.Abs(cfg.Encryption); err != nil { // the server runs in a different directory
			return err
		}
	}
	address, err := loopback.FreeAddress(ctx)
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(cfg.Dir)
	if err != nil {
		return err
	}
	args, err := s.writeFiles(cfg, dir, address)
	if err != nil {
		return err
	}
	output, err := s.openLog(cfg.Log, secrets)
	if err != nil {
		return err
	}
	defer output.Close() //nolint:errcheck // the process has its own descriptor
	name := subprocess.Name(cfg.RunID, "kube-apiserver")
	cmd := &exec.Cmd{
		Path:   cfg.Binary,
		Args:   append([]string{name}, args...),
		Dir:    dir,
		Stdout: output,
		Stderr: output,
		Env:    []string{subprocess.NameVariable + "=" + name, "HOME=" + dir, "TMPDIR=" + dir}, // no proxy, no kubeconfig
	}
	starter := subprocess.NewStarter()
	s.release = sync.OnceFunc(starter.Close)
	if err := starter.Start(cmd); err != nil {
		s.release()
		return err
	}
	s.process = subprocess.Track(cmd)
	return nil
}

// openLog creates the log and returns a pipe to it. The server never gets the file itself, because its errors can quote encryption keys.
func (s *Server) openLog(path string, secrets *redactor) (*os.File, error) {
	log, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	s.logDone = make(chan struct{})
	go func() {
		defer close(s.logDone)
		reason, err := copyLog(log, reader, secrets)
		s.reason = reason
		s.logErr = errors.Join(err, log.Close(), reader.Close())
	}()
	return writer, nil
}

// awaitLog waits until the output of a server that has exited is in the log.
func (s *Server) awaitLog() (reason string, err error) {
	select {
	case <-s.logDone:
		return s.reason, s.logErr
	case <-time.After(exitTimeout):
		return "", errors.New("a child process of kube-apiserver is still running")
	}
}

// exitTimeout is how long a kube-apiserver may take to exit after a signal.
const exitTimeout = 10 * time.Second

// Stop stops the server, and returns when it has exited and its log is complete. It is idempotent.
func (s *Server) Stop() error {
	defer s.release()
	if err := s.terminate(); err != nil {
		return err
	}
	if _, err := s.awaitLog(); err != nil {
		return fmt.Errorf("write kube-apiserver log: %w", err)
	}
	return nil
}

func (s *Server) terminate() error {
	if !s.process.Running() {
		return nil
	}
	err := errors.New("kube-apiserver did not exit after SIGKILL")
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		err = errors.Join(err, subprocess.SignalGroup(s.process.PID, signal))
		select {
		case <-s.process.Exited:
			return nil
		case <-time.After(exitTimeout):
		}
	}
	return err
}

// Wait returns when the context is done or the server exits.
func (s *Server) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.process.Exited:
		return fmt.Errorf("kube-apiserver: %w", s.exitError())
	}
}

// WaitReady waits until the server is ready. The diagnose functions are called each time the server reports that it is not ready, and an
// error from one of them stops the wait.
func (s *Server) WaitReady(ctx context.Context, timeout time.Duration, diagnose ...func(context.Context, *NotReadyError) error) error {
	condition := await.Condition{Name: "kube-apiserver", Interval: 100 * time.Millisecond, Timeout: timeout}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		if !s.process.Running() {
			return await.Permanent(s.exitError())
		}
		err := s.checkReady(ctx)
		if notReady, ok := errors.AsType[*NotReadyError](err); ok {
			for _, check := range diagnose {
				if reason := check(ctx, notReady); reason != nil {
					return await.Permanent(reason)
				}
			}
		}
		return err
	})
}

// NotReadyError is the response of a server that is listening but not ready.
type NotReadyError struct {
	Failing []string // the names of the failing readiness checks
}

// awaitsOnlyCaches reports whether the server is only waiting for its caches to fill.
func (e *NotReadyError) awaitsOnlyCaches() bool {
	return slices.Equal(e.Failing, []string{"informer-sync"})
}

// Error lists the failing checks.
func (e *NotReadyError) Error() string { return "not ready: " + strings.Join(e.Failing, ", ") }

// checkReady returns a NotReadyError if any of the server's readiness checks fail.
func (s *Server) checkReady(ctx context.Context) error {
	_, err := s.Send(ctx, http.MethodGet, "/readyz?verbose", "", nil)
	status, responded := errors.AsType[*kubeclient.StatusError](err)
	if !responded {
		if _, unreachable := errors.AsType[*net.OpError](err); unreachable {
			return errors.New("the server is not listening yet")
		}
		return err
	}
	var failing []string
	for line := range strings.Lines(status.Text) {
		if name, found := strings.CutPrefix(line, "[-]"); found {
			name, _, _ = strings.Cut(name, " ")
			failing = append(failing, name)
		}
	}
	return &NotReadyError{Failing: failing}
}

// exitError describes why the process exited.
func (s *Server) exitError() error {
	reason, _ := s.awaitLog() // Stop reports the error
	return exitcause.ExplainLimit(fmt.Errorf("the process exited (%s): %s", s.process.State, cmp.Or(reason, "no reason found in its log")))
}
