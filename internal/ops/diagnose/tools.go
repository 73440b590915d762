package diagnose

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// missingTools returns the commands that the printed scripts use, and that this host lacks or has only from BusyBox, whose options differ.
func missingTools() (missing []string) {
	for _, name := range []string{"sed", "tar", "mv", "find", "pkill", "curl"} {
		path, err := exec.LookPath(name)
		if err == nil {
			path, err = filepath.EvalSymlinks(path)
		}
		if err != nil || filepath.Base(path) == "busybox" {
			missing = append(missing, name)
		}
	}
	return missing
}

// toolNotes names the missing commands that the steps need on this host.
func (c cluster) toolNotes(steps []Step) (notes []string) {
	if c.Host == nil {
		return nil
	}
	var needed []string
	for _, name := range c.Host.MissingTools {
		usesTool := func(s Step) bool { return s.effect.isLocal && slices.Contains(strings.Fields(s.Script), name) }
		switch {
		case !slices.ContainsFunc(steps, usesTool):
		case name == "curl":
			notes = append(notes, "This host has no curl, so the commands below only ask systemd whether the kubelet works. If the kubelet "+
				"cannot start pods, etcd and the API server stay stopped. Install curl, or check the kubelet's log first.")
		default:
			needed = append(needed, name)
		}
	}
	if len(needed) > 0 {
		notes = append(notes, fmt.Sprintf("The commands below need %s, which this host lacks or has only from BusyBox. They may fail "+
			"after they have stopped etcd, so first install the standard versions.", series(needed)))
	}
	return notes
}
