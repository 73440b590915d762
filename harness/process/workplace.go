package process

import (
	"context"
	"os/exec"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

var _ harness.Workplace = (*site)(nil)

// Programs implements harness.Workplace.
func (s *site) Programs(ctx context.Context, version string) (string, error) {
	found, err := s.runtime.programs.Prepare(ctx, version, s.runtime.cfg.Etcd)
	if err != nil || found.folder != "" {
		return found.folder, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.linked(), s.runtime.cfg.Linked.Install(s.linked())
}

// linked is the folder of the linked etcd.
func (s *site) linked() string { return filepath.Join(s.run.WorkDir(), "etcd") }

// userProgram is the name of programs of the user among the nodes of a run.
const userProgram = "user"

// Environment implements harness.Workplace.
func (s *site) Environment() []string {
	return []string{subprocess.NameVariable + "=" + subprocess.Name(s.run.ID(), userProgram)}
}

// RunProgram implements harness.Workplace. What the program starts inherits the variable by which it is found later.
func (s *site) RunProgram(ctx context.Context, command *exec.Cmd) error {
	command.Env = append(environment(), command.Env...)
	return s.runNamed(ctx, command, subprocess.Name(s.run.ID(), userProgram))
}

// PID returns the ID of the node's process; 0 if none runs.
func (n *node) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if life, err := n.running(); err == nil {
		return life.PID
	}
	return 0
}
