package userscript

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Solution describes the disaster of a game day, and the commands that recover the cluster.
type Solution struct {
	Handover Handover
	Outage   *faults.Outage
	Seed     uint64
	// Source is the latest backup.
	Source recovery.Source
	// Databases are the members' databases after the disaster.
	Databases []recovery.Source
	// Old is the cluster's layout before the disaster.
	Old    harness.Layout
	Places harness.Placer
}

// Write writes the solution for the game day's facilitator to the run directory, and the players' hints to the game directory.
func (s Solution) Write(runDir, gameDir string) error {
	commands, err := s.commands()
	if err != nil {
		return err
	}
	var lines []string
	for _, command := range commands {
		lines = append(lines, shell.Wrap(command)...)
	}
	solution := strings.Join(shell.HereDocument("bash -ex", "END_OF_SOLUTION", lines), "\n")
	survivors := "No member is running."
	if len(s.Outage.Survivors) > 0 {
		survivors = fmt.Sprintf("Still running: %s. The cluster has lost quorum, so clients cannot write.",
			strings.Join(s.Outage.Survivors, ", "))
	}
	err = artifacts.WriteJSON(filepath.Join(gameDir, hintsFile), []string{
		"Check the state of every member: etcdctl endpoint status -w table",
		survivors + " Check which members still have their data directories.\n" + strings.Join(report.RecoveryOrder(), "\n"),
		"To restart a member with its existing data: etcd --data-dir $DRILL_m1_DATA_DIR $DRILL_m1_FLAGS >m1.log 2>&1 &\n" +
			"To restore, save a snapshot from a running member with etcdctl snapshot save, then stop etcd. " +
			"If no member is running, use the latest backup, $DRILL_BACKUP. Restore every member from the same file with " +
			"etcd-drill restore, or with etcdutl snapshot restore and a new --initial-cluster-token.",
		"These commands recover the cluster:\n" + solution,
	})
	if err != nil {
		return err
	}
	sheet := fmt.Sprintf(
		"For the game day facilitator only. Do not show this to the players.\n\n"+
			"Fault: %s\nAffected members: %s (out of %s; --seed %d)\nInjected at: %s\n%s\n\nThese commands recover the cluster:\n%s\n",
		s.Outage.Fault,
		strings.Join(s.Outage.Victims, ", "),
		strings.Join(s.Old.Names(), ", "),
		s.Seed,
		s.Outage.SignalAt.Format(time.TimeOnly),
		survivors,
		solution,
	)
	if err := os.WriteFile(filepath.Join(runDir, "sheet.txt"), []byte(sheet), 0o600); err != nil {
		return fmt.Errorf("write solution: %w", err)
	}
	return nil
}

// commands returns the commands that recover the cluster from the surviving member with the most data, or from the latest backup if no
// member survived.
func (s Solution) commands() ([]string, error) {
	source := s.Source
	source.Path = s.Handover.Backup
	commands := []string{
		"test -e " + shell.Path(s.Handover.Backup) + " # must run on the game day host",
		"test ! -e " + shell.Path(s.Handover.Members[0].DataDir+"-restored") + " # must run only once",
	}
	if survivors := s.survivors(); len(survivors) > 0 {
		source = slices.MinFunc(survivors, recovery.Better)
		source.Path = filepath.Join(filepath.Dir(s.Handover.Backup), "survivor.db")
		commands = append(commands, s.saveAndStop(source, survivors)...)
	}
	dirs := map[string]string{}
	for _, m := range s.Handover.Members {
		dirs[m.Name] = m.DataDir + "-restored"
	}
	plan, err := recovery.NewPlan(source, s.Old, identity.FreshToken(),
		recovery.WithDataDir(func(member string) string { return dirs[member] }))
	if err != nil {
		return nil, err
	}
	commands = append(commands, plan.Commands()...)
	for _, seat := range plan.Layout.Seats {
		place, err := s.Places.Place(seat.Name)
		if err != nil {
			return nil, err
		}
		place.DataDir = dirs[seat.Name]
		commands = append(commands, "etcd "+shell.Join(harness.Flags(plan.Layout, seat, place)...)+" >/dev/null 2>&1 &")
	}
	return commands, nil
}

// survivors returns the databases of the members that are still running.
func (s Solution) survivors() []recovery.Source {
	return slices.DeleteFunc(slices.Clone(s.Databases), func(db recovery.Source) bool {
		return !slices.Contains(s.Outage.Survivors, db.Member)
	})
}

// saveAndStop returns the commands that save a snapshot from source's member and then stop all survivors.
func (s Solution) saveAndStop(source recovery.Source, survivors []recovery.Source) []string {
	var save string
	var stop []string
	for _, m := range s.Handover.Members {
		if m.Name == source.Member {
			// The player's shell sets ETCDCTL_ENDPOINTS, and etcdctl rejects that variable in combination with --endpoints.
			save = fmt.Sprintf("test -e %[1]s || ETCDCTL_ENDPOINTS=%[2]s etcdctl snapshot save %[1]s", shell.Path(source.Path),
				shell.Quote(m.ClientURL))
		}
		if slices.ContainsFunc(survivors, func(db recovery.Source) bool { return db.Member == m.Name }) {
			stop = append(stop, fmt.Sprintf("kill %d; while kill -0 %[1]d 2>/dev/null; do sleep 0.1; done", m.PID))
		}
	}
	return append([]string{save}, stop...)
}
