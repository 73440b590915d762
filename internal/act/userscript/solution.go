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
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Solution describes the disaster of a game day, and the commands that recover the cluster.
type Solution struct {
	Handover Handover
	Outage   *faults.Outage
	Seed     uint64
	// Program is the word with which a shell runs etcd-drill.
	Program string
	// Old is the cluster's layout before the disaster.
	Old harness.Layout
}

// Write writes the solution for the game day's facilitator to the run directory, and the players' hints to the game directory.
func (s Solution) Write(runDir, gameDir string) error {
	var lines []string
	for _, command := range s.commands() {
		lines = append(lines, shell.Wrap(command)...)
	}
	solution := strings.Join(shell.HereDocument("bash -ex", "END_OF_SOLUTION", lines), "\n")
	survivors := "No member is running."
	if len(s.Outage.Survivors) > 0 {
		survivors = fmt.Sprintf("Still running: %s. The cluster has lost quorum, so clients cannot write.",
			strings.Join(s.Outage.Survivors, ", "))
	}
	err := artifacts.WriteJSON(filepath.Join(gameDir, hintsFile), []string{
		"Check the state of every member: " + s.Program + ` diagnose "$DRILL_ENDPOINTS" --unit none --manifest-dir none`,
		survivors + " Check which members still have their data directories.\n" + strings.Join(report.RecoveryOrder(), "\n"),
		"To restart a member with its existing data: etcd --data-dir $DRILL_m1_DATA_DIR $DRILL_m1_FLAGS >m1.log 2>&1 &\n" +
			"If a majority has no data, a survivor has newer data than the backup. Save it first, which does not need quorum: " +
			"etcdctl --endpoints SURVIVOR_URL snapshot save survivor.db\n" +
			"To also keep the writes that are only in the survivors' WALs, stop the survivors and run etcd-drill replay. If there is no " +
			"survivor, use the latest backup, $DRILL_BACKUP. Restore every member from the same file with etcd-drill restore.",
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

// commands returns the commands for the step that loses least, which is the one that the diagnose command would advise.
func (s Solution) commands() []string {
	var states []diagnose.Member
	for _, m := range s.Handover.Members {
		state := diagnose.Stopped
		if s.survived(m) {
			state = diagnose.NoQuorum
		} else if s.Outage.Traits().Destroys {
			state = diagnose.NoData
		}
		states = append(states, diagnose.Member{State: state})
	}
	commands := []string{"test -e " + shell.Path(s.Handover.Backup) + " # must run on the game day host"}
	condition := diagnose.ConditionOf(states)
	if condition != diagnose.QuorumLost && condition != diagnose.NoDatabase {
		return append(commands, start(slices.DeleteFunc(slices.Clone(s.Handover.Members), s.survived))...)
	}
	done := shell.Path(filepath.Join(filepath.Dir(s.Handover.Backup), "solution-started"))
	commands = append(commands, "mkdir "+done+" # must run only once", `bin=$(dirname "$(command -v etcdutl)")`)
	file := s.Handover.Backup
	if condition == diagnose.QuorumLost {
		file = filepath.Join(filepath.Dir(file), "recovered.db")
		commands = append(commands, s.replay(file)...)
	}
	return slices.Concat(commands, s.restore(file), start(s.Handover.Members))
}

func (s Solution) survived(m Member) bool { return slices.Contains(s.Outage.Survivors, m.Name) }

// replay returns the commands that stop the survivors and save their data, including the writes that are only in their WALs.
func (s Solution) replay(file string) (commands []string) {
	var replay strings.Builder
	replay.WriteString(s.Program + " replay")
	for _, m := range s.Handover.Members {
		if s.survived(m) {
			commands = append(commands, fmt.Sprintf("kill %d; while kill -0 %[1]d 2>/dev/null; do sleep 0.1; done", m.PID))
			replay.WriteString(" " + shell.Path(m.DataDir))
		}
	}
	return append(commands, replay.String()+` --etcd "$bin" --include-uncommitted --save `+shell.Path(file))
}

// restore returns the commands that restore every member with one plan. The members are unrelated to any etcd that this host runs.
func (s Solution) restore(file string) []string {
	commands := []string{fmt.Sprintf(`restore() { %s restore %s --etcd "$bin" --manifest-dir none --unit none --yes "$@"; }`,
		s.Program, shell.Path(file))}
	for i, m := range s.Handover.Members {
		command := "restore " + shell.Join("--name", m.Name, "--data-dir", m.DataDir)
		if i == 0 {
			commands = append(commands, "next=$("+command+")", `plan=$(echo "$next" | sed 's/.* --plan //; s/ .*//')`)
		} else {
			commands = append(commands, command+` --plan "$plan"`)
		}
	}
	return commands
}

// start returns the commands that start members on their data directories.
func start(members []Member) (commands []string) {
	for _, m := range members {
		commands = append(commands, "etcd --data-dir "+shell.Path(m.DataDir)+" "+shell.Join(m.Flags...)+" >/dev/null 2>&1 &")
	}
	return commands
}
