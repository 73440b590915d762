// Package runprocs finds and kills the local processes of a run.
package runprocs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Named is a process together with its name, as returned by NameOf.
type Named struct {
	*process.Process
	Name string
}

// FindByPrefix returns the local processes whose name starts with prefix. It skips the current process, which may have inherited such a
// name from a user's script or shell.
func FindByPrefix(ctx context.Context, prefix string) (found []Named, err error) {
	procs, err := process.ProcessesWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	for _, proc := range procs {
		if name := NameOf(proc); strings.HasPrefix(name, prefix) && int(proc.Pid) != os.Getpid() {
			found = append(found, Named{Process: proc, Name: name})
		}
	}
	return found, nil
}

// Started returns the processes, other than the current one, whose environment contains variable, given as NAME=VALUE. An etcd that a
// user's script started without its environment is recognized by its work directory; see NameOf.
func Started(ctx context.Context, variable string) (found []*process.Process, err error) {
	procs, err := process.ProcessesWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	for _, proc := range procs {
		matches := slices.Contains(environOf(ctx, proc), variable) || subprocess.NameVariable+"="+NameOf(proc) == variable
		if matches && int(proc.Pid) != os.Getpid() {
			found = append(found, proc)
		}
	}
	return found, nil
}

// NameOf returns the name that associates a process with a run. It uses the first of these that applies:
//
//  1. The value of subprocess.NameVariable in the process's environment.
//  2. argv[0], if it starts with "etcd-drill-".
//  3. For an etcd that refers to a run's work directory, the name that the run gives to processes started by the user.
//  4. argv[0].
//
// It returns "" for a process that has exited.
func NameOf(proc *process.Process) string {
	variables, _ := proc.Environ() // fails for other users' processes, and always on some systems
	for _, variable := range variables {
		if name, ok := strings.CutPrefix(variable, subprocess.NameVariable+"="); ok {
			return name
		}
	}
	args, err := proc.CmdlineSlice()
	if err != nil || len(args) == 0 {
		return ""
	}
	if strings.HasPrefix(args[0], "etcd-drill-") {
		return args[0]
	}
	return cmp.Or(nameByPath(proc, args), args[0])
}

// KillByPrefix kills all processes whose name starts with prefix, and their process groups. It waits for them to exit and returns their
// number.
func KillByPrefix(ctx context.Context, prefix string) (count int, err error) {
	killed := map[int32]bool{}
	condition := await.Condition{Name: "processes " + prefix + "* to exit", Timeout: 10 * time.Second}
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		found, err := FindByPrefix(ctx, prefix)
		for _, proc := range found {
			killed[proc.Pid] = true
			killErr := errors.Join(IgnoreGone(subprocess.SignalGroup(int(proc.Pid), syscall.SIGKILL)), IgnoreGone(proc.KillWithContext(ctx)))
			// Report the process even if the kill succeeded, so that the wait continues until a scan finds no processes.
			err = errors.Join(err, fmt.Errorf("process %d (%s) is still running", proc.Pid, proc.Name), killErr)
		}
		return err
	})
	return len(killed), err
}

// IgnoreGone returns nil if err only says that the process has already exited, and otherwise err.
func IgnoreGone(err error) error {
	if errors.Is(err, os.ErrProcessDone) || errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// validRunID matches the run IDs that Sweep accepts.
var validRunID = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// Sweep kills the run's processes and removes its mounts.
func Sweep(ctx context.Context, run string) (removed int, err error) {
	if !validRunID.MatchString(run) {
		return 0, fmt.Errorf("clean up run: invalid run ID %q", run)
	}
	removed, err = KillByPrefix(ctx, subprocess.NamePrefix(run))
	if err = errors.Join(err, faultydisk.Unmount(MountName(run))); err != nil {
		return removed, fmt.Errorf("clean up run %s: %w", run, err)
	}
	return removed, nil
}

// MountName returns the name of a run's mounts, which lets a later cleanup find them.
func MountName(runID string) string { return subprocess.NamePrefix(runID) + "disks" }
