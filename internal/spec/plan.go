package spec

import (
	"strings"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// RestoreOptions returns the plan options for restoring a backup as the spec describes.
func RestoreOptions(spec Spec, places harness.Placer, version string) ([]recovery.PlanOption, error) {
	opts := []recovery.PlanOption{
		recovery.WithDataDir(RestoredDir),
		recovery.WithPlaces(places),
		recovery.WithVersion(version),
		recovery.WithBump(spec.BumpRevision),
	}
	if spec.SeparateWAL {
		opts = append(opts, recovery.WithSeparateWAL(restoredWAL))
	}
	if spec.RestoreMembers == 0 {
		return opts, nil
	}
	layout, err := harness.NewLayout(places, spec.RestoreMembers, "")
	if err != nil {
		return nil, err
	}
	return append(opts, recovery.WithSeats(layout.Seats...)), nil
}

// PlanCommands returns the plan's commands, followed by any that are needed after etcd has started.
func PlanCommands(plan recovery.Plan) []string {
	return append(plan.Commands(), commandsAfterStart(plan.Source)...)
}

// PlanText returns the contents of plan.txt. The file is safe to run in a shell: only the commands that restore the backup into new
// directories are executable. Commands that would affect an etcd on the same host are listed in a form that the shell ignores.
func PlanText(plan recovery.Plan) string {
	var lines []string
	ignored := PlanCommands(plan)
	if plan.Route == recovery.RouteRestore {
		lines = plan.Commands()
		ignored = commandsAfterStart(plan.Source)
	}
	if len(ignored) > 0 {
		lines = append(lines, shell.Inert(ignored)...)
	}
	return strings.Join(lines, "\n") + "\n"
}

// commandsAfterStart returns the commands that must be run once the restored cluster has started.
func commandsAfterStart(source recovery.Source) []string {
	var lines []string
	for _, step := range ManualSteps(source) {
		if step.Run != "" {
			lines = append(lines, step.Run+"  # after etcd has started")
		}
	}
	return lines
}

// RestoredDir returns the data directory for a restored member. It differs from the old one, because etcdutl rejects a non-empty directory
// and the old data is still needed as evidence.
func RestoredDir(member string) string { return member + "-restored.etcd" }

// restoredWAL returns the separate WAL directory of a restored member.
func restoredWAL(member string) string { return harness.Place{DataDir: RestoredDir(member)}.WALDir() }

// StorageVersion returns the storage version of an etcd release, or "" for releases before 3.6.
func StorageVersion(version string) string {
	if !etcdversion.HasStorageVersion(version) {
		return ""
	}
	return strings.TrimPrefix(semver.MajorMinor("v"+version), "v") + ".0"
}
