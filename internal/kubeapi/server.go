// Package kubeapi runs a kube-apiserver on an etcd of this machine, and reads every object through it.
//
// The server reaches its etcd and nothing else: no webhook, no kubelet and no other API server that its objects name.
package kubeapi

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

	"github.com/etcd-drill/etcd-drill/internal/await"
	"github.com/etcd-drill/etcd-drill/internal/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/loopback"
	"github.com/etcd-drill/etcd-drill/internal/subprocess"
)

// Config says what to run, and on which etcd.
type Config struct {
	Program string // path of a kube-apiserver
	RunID   string // of the run that the process belongs to
	Dir     string // for its files, which the caller removes
	Log     string // path of a new file for what it prints
	Etcd    Etcd
	// ServiceRange is the --service-cluster-ip-range of the cluster.
	ServiceRange string
	// Encryption is the path of the --encryption-provider-config of the cluster; empty for none.
	Encryption string
	// Writable allows clients to write. Otherwise they can only read.
	Writable bool
}

// Etcd says how to reach an etcd.
type Etcd struct {
	URLs   []string
	Prefix string // below which the API server keeps its keys, for example "/registry"
	// Authority, Certificate and Key are PEM; empty without TLS.
	Authority, Certificate, Key []byte
}

// Server is a running kube-apiserver.
type Server struct {
	*Client
	release func() // the thread of the process, once
	life    *subprocess.Life
	log     string
}

// Start starts a kube-apiserver and does not wait until it answers. The caller stops it, before its etcd is stopped: a kube-apiserver
// without an etcd does not end.
func Start(ctx context.Context, cfg Config) (*Server, error) {
	s := &Server{log: cfg.Log}
	if err := s.start(ctx, cfg); err != nil {
		return nil, fmt.Errorf("start kube-apiserver: %w", err)
	}
	return s, nil
}

func (s *Server) start(ctx context.Context, cfg Config) error {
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
	log, err := os.OpenFile(s.log, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // the process has a handle of its own
	name := subprocess.Name(cfg.RunID, "kube-apiserver")
	cmd := &exec.Cmd{
		Path: cfg.Program, Args: append([]string{name}, args...), Dir: dir, Stdout: log, Stderr: log,
		Env: []string{subprocess.NameVariable + "=" + name, "HOME=" + dir, "TMPDIR=" + dir}, // no proxy, no kubeconfig
	}
	starter := subprocess.NewStarter()
	s.release = sync.OnceFunc(starter.Close)
	if err := starter.Start(cmd); err != nil {
		s.release()
		return err
	}
	s.life = subprocess.Follow(cmd)
	return nil
}

// stopWithin is how long a kube-apiserver may take to end by itself.
const stopWithin = 10 * time.Second

// Stop ends the server, and returns when it has ended. It may be called again.
func (s *Server) Stop() error {
	defer s.release()
	if !s.life.Running() {
		return nil
	}
	err := errors.New("kube-apiserver did not end after SIGKILL")
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		err = errors.Join(err, subprocess.SignalGroup(s.life.PID, signal))
		select {
		case <-s.life.Ended:
			return nil
		case <-time.After(stopWithin):
		}
	}
	return err
}

// Wait returns when the context ends, or the server by itself.
func (s *Server) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.life.Ended:
		return fmt.Errorf("kube-apiserver: %w", s.failure())
	}
}

// AwaitReady waits until the server says that it is ready, or one of these returns an error when it is asked why it is not.
func (s *Server) AwaitReady(ctx context.Context, within time.Duration, doubts ...func(context.Context, *NotReadyError) error) error {
	condition := await.Condition{Name: "kube-apiserver", Every: 100 * time.Millisecond, Within: within}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		if !s.life.Running() {
			return await.Hopeless(s.failure())
		}
		err := s.ready(ctx)
		if stuck := new(NotReadyError); errors.As(err, &stuck) {
			for _, doubt := range doubts {
				if reason := doubt(ctx, stuck); reason != nil {
					return await.Hopeless(reason)
				}
			}
		}
		return err
	})
}

// NotReadyError is the answer of a server that listens and is not ready.
type NotReadyError struct{ Failing []string } // the names of its checks

// onlyCaches reports whether the server does everything, and only waits until its caches are filled.
func (n *NotReadyError) onlyCaches() bool { return slices.Equal(n.Failing, []string{"informer-sync"}) }

// Error names the checks.
func (n *NotReadyError) Error() string { return "not ready: " + strings.Join(n.Failing, ", ") }

// ready names the checks of the server that fail.
func (s *Server) ready(ctx context.Context) error {
	_, err := s.Send(ctx, http.MethodGet, "/readyz?verbose", "", nil)
	var status *kubeclient.StatusError
	if err == nil || !errors.As(err, &status) {
		var refused *net.OpError
		if errors.As(err, &refused) {
			return errors.New("it does not listen yet")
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

// failure tells why the process has ended, from the end of its log.
func (s *Server) failure() error {
	text, err := os.ReadFile(s.log)
	if err != nil {
		return fmt.Errorf("it ended with %s", s.life.State)
	}
	last := ""
	for line := range strings.Lines(string(text)) {
		_, reason, failed := strings.Cut(line, `"command failed" err=`)
		if failed || strings.HasPrefix(line, "Error: ") || strings.HasPrefix(line, "F") || strings.HasPrefix(line, "panic: ") {
			last = strings.TrimSpace(cmp.Or(reason, line))
		}
	}
	return fmt.Errorf("it ended with %s: %s", s.life.State, last)
}
