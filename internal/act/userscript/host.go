package userscript

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Host runs scripts on this machine, whatever runtime the members use. Their background processes last until Close.
type Host struct {
	RunID string
	// Guard is the command of a helper process that kills a script's process group if this process dies (subprocess.StartGuard).
	Guard []string

	mu     sync.Mutex
	guards []*subprocess.Guard
}

// RunProgram is like that of a harness.Workplace. The command inherits no ETCD* variable, which could lead it to a real cluster.
func (h *Host) RunProgram(ctx context.Context, cmd *exec.Cmd) error {
	inherited := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "ETCD") })
	cmd.Env = slices.Concat(inherited, cmd.Env, []string{subprocess.UserMark(h.RunID)})
	starter := subprocess.NewStarter()
	defer starter.Close()
	if err := starter.Start(cmd); err != nil {
		return err
	}
	process, guard, err := guardGroup(cmd, h.Guard)
	if err != nil {
		return err
	}
	if guard != nil {
		h.mu.Lock()
		h.guards = append(h.guards, guard)
		h.mu.Unlock()
	}
	<-process.Exited
	if ctx.Err() != nil || process.State.Success() {
		return context.Cause(ctx)
	}
	return &harness.ExitError{Code: subprocess.ExitCode(process.State)}
}

// Close kills every process that the scripts have left. One that has left its process group is recognized by its environment.
func (h *Host) Close(ctx context.Context) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, guard := range h.guards {
		err = errors.Join(err, guard.Kill())
	}
	h.guards = nil
	return errors.Join(err, KillAll(context.WithoutCancel(ctx), subprocess.UserMark(h.RunID)))
}
