package userscript

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	psnet "github.com/shirou/gopsutil/v4/net"

	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// HostGuard protects real hosts and this machine's own etcd from the scripts of one test. Package hostguard has the rule.
type HostGuard struct {
	rule hostguard.Rule // without a role

	mu      sync.Mutex
	dir     string // holds the stand-ins; empty until a script runs
	record  string // the file with their refusals
	refusal error
	isTried atomic.Bool // a stand-in in dir has run
}

// NewHostGuard notes this machine's members and listeners. Call it before the test starts a server.
func NewHostGuard(ctx context.Context) *HostGuard {
	rule := hostguard.Rule{Began: time.Now()}
	for _, m := range node.FindInstalled(ctx, "/") {
		rule.Members = append(rule.Members, hostguard.Member{
			Description: m.String(),
			Unit:        m.Unit,
			Paths:       hostguard.PathsOf(m.Manifest, m.DataDir, m.WALDir),
			Writable:    m.IsWritable(),
		})
	}
	sockets, err := psnet.ConnectionsWithoutUidsWithContext(ctx, "tcp")
	rule.ListeningUnknown = err != nil
	for _, socket := range sockets {
		if socket.Status == "LISTEN" {
			address, _ := netip.ParseAddr(socket.Laddr.IP) // macOS reports the wildcard as *
			port := uint16(socket.Laddr.Port)              //nolint:gosec // a TCP port
			rule.Listening = append(rule.Listening, netip.AddrPortFrom(cmp.Or(address, netip.IPv4Unspecified()), port))
		}
	}
	return &HostGuard{rule: rule}
}

// Review returns an error wrapping hostguard.ErrRefused if one of the resolved command lines must not run on this machine.
func (g *HostGuard) Review(commands map[hostguard.Role][]string) error {
	for _, role := range []hostguard.Role{hostguard.Runbook, hostguard.Backup, hostguard.Restore, hostguard.Verify} {
		rule := g.rule
		rule.Role = role
		if err := rule.Review(commands[role]); err != nil {
			return err
		}
	}
	return nil
}

// Refusal returns an error wrapping hostguard.ErrRefused once a stand-in has refused a command. The guard may be nil.
func (g *HostGuard) Refusal() error {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.refusal == nil && g.record != "" {
		g.refusal = hostguard.Recorded(g.record)
	}
	return g.refusal
}

// refuse makes a reason the result of Refusal, unless it is nil or there is an earlier one.
func (g *HostGuard) refuse(reason error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refusal = cmp.Or(g.refusal, reason)
}

// Close removes the stand-ins. Refusal still works afterward. The guard may be nil.
func (g *HostGuard) Close() error {
	if g == nil {
		return nil
	}
	_ = g.Refusal() // it keeps the result
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.dir == "" {
		return nil
	}
	return filetree.RemoveAll(g.dir)
}

// open creates the guard's directory and record, unless they exist.
func (g *HostGuard) open(workDir string) (dir, record string, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.record != "" {
		return g.dir, g.record, nil
	}
	if strings.ContainsRune(workDir, os.PathListSeparator) { // it cannot be a part of a PATH
		workDir = os.TempDir()
	}
	if g.dir, err = os.MkdirTemp(workDir, "guard-"); err != nil {
		return "", "", err
	}
	file, err := os.CreateTemp(g.dir, "refusals-")
	if err != nil {
		return "", "", err
	}
	g.record = file.Name()
	// A script may change to a different user.
	return g.dir, g.record, errors.Join(file.Chmod(0o622), file.Close(), os.Chmod(g.dir, 0o711)) //nolint:gosec // see above
}

// StandIns puts a HostGuard's stand-ins in the PATH of one script. The zero value guards nothing.
type StandIns struct {
	Guard   *HostGuard
	Role    hostguard.Role
	WorkDir string // the run's work directory
	// Endpoints are the test cluster's client URLs, in addition to those in the script's DRILL_ENDPOINTS.
	Endpoints []string
}

// refusalInterval is how often a running script's record is read. The stand-in waits in the meantime.
const refusalInterval = 50 * time.Millisecond

// around calls run with an environment that has the stand-ins, and with a context that a refusal cancels. A refusal replaces run's result.
func (s StandIns) around(ctx context.Context, argv, env []string, run func(ctx context.Context, env []string) error) error {
	if s.Guard == nil {
		return run(ctx, env)
	}
	if s.Role == hostguard.Verify { // a drill knows it only as a function, and a backup job reviews no script before its snapshot
		s.Guard.refuse(s.Guard.Review(map[hostguard.Role][]string{s.Role: argv}))
	}
	if err := s.Guard.Refusal(); err != nil {
		return err
	}
	variables, err := s.install(ctx, argv, env)
	if err != nil {
		return fmt.Errorf("create stand-ins: %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	exited := make(chan struct{})
	defer close(exited)
	go func() {
		for ticks := time.Tick(refusalInterval); s.Guard.Refusal() == nil; {
			select {
			case <-ticks:
			case <-exited:
				return // the context is not canceled, because the script's background processes may depend on it
			}
		}
		cancel(s.Guard.Refusal())
	}()
	err = run(ctx, slices.Concat(env, variables))
	return cmp.Or(s.Guard.Refusal(), err)
}

func (s StandIns) install(ctx context.Context, argv, env []string) ([]string, error) {
	dir, record, err := s.Guard.open(s.WorkDir)
	if err != nil {
		return nil, err
	}
	// Only the first path works in a PID namespace, and only the second one after the binary has been replaced.
	running := fmt.Sprintf("/proc/%d/exe", os.Getpid())
	program := cmp.Or(realPath(running), running)
	if !hostguard.IsRegularFile(program) {
		if program, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	rule := s.Guard.rule
	rule.Role = s.Role
	rule.Permit = hostguard.PermitOf(argv)
	rule.Endpoints = s.Endpoints
	if s.Role != hostguard.Verify { // that script inherits the variable, if there is one
		rule.Endpoints = slices.Concat(s.Endpoints, strings.Split(valueIn(env, "DRILL_ENDPOINTS"), ","))
	}
	installed, err := rule.Install(dir, cmp.Or(valueIn(env, "PATH"), os.Getenv("PATH")), program, record)
	if err == nil && !s.Guard.isTried.Load() {
		err = installed.Try(ctx)
		s.Guard.isTried.Store(err == nil)
	}
	return installed.Variables(), err
}

// OwnMemberWarning returns a warning if this machine has an etcd member of its own, and "" otherwise. subject is what is about to run.
func OwnMemberWarning(ctx context.Context, subject string) string {
	members := node.FindInstalled(ctx, "/")
	if len(members) == 0 {
		return ""
	}
	return "Warning: this machine has " + describeOwn(members) + ". " + subject + " run on this machine with your permissions, " +
		"and can stop that etcd or delete its data."
}

// describeOwn lists this machine's members, as the object of a sentence.
func describeOwn(members []node.Installed) string {
	var descriptions []string
	for _, m := range members {
		descriptions = append(descriptions, m.String())
	}
	if len(members) == 1 {
		return "its own etcd member: " + descriptions[0]
	}
	return "its own etcd members: " + strings.Join(descriptions, "; ")
}
