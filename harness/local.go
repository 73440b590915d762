package harness

import (
	"context"
	"os/exec"
)

// Workplace is an optional interface for a Site whose members are local processes with local data directories. On such a site, a user's
// script or an operator can recover the cluster instead of the drill.
type Workplace interface {
	// Programs returns the directory that contains etcd, etcdutl and etcdctl for the given version, in the form that Runtime.Prepare accepts.
	Programs(ctx context.Context, version string) (string, error)
	// Environment returns the environment variables that mark a manually started process as part of the run, so that closing the site kills
	// it.
	Environment() []string
	// RunProgram runs the command and waits for it to exit. Processes that the command starts may keep running until the site is closed. A
	// non-zero exit code is returned as an *ExitError.
	RunProgram(ctx context.Context, command *exec.Cmd) error
}

// Local holds the details that an operator needs to work on a local member manually.
type Local struct {
	DataDir string // the member's data directory, which may not exist
	PID     int    // 0 if the member is not running
}

// Local returns the member's data directory and process ID. It returns false if the member is not a local process.
func (m *Member) Local() (Local, bool) {
	disk, hasDir := m.disk.(interface{ Data() string })
	node, isProcess := m.node.(interface{ PID() int })
	if !hasDir || !isProcess {
		return Local{}, false
	}
	return Local{DataDir: disk.Data(), PID: node.PID()}, true
}
