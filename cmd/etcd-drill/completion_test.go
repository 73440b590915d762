package main

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/faults"
)

// TestBashCompletesValues runs the bash completion script without the bash-completion package, as on a new server.
func TestBashCompletesValues(t *testing.T) {
	t.Parallel()
	script, err := program(t, "completion", "bash").Output()
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string][]string{
		"rehearse --fault ":           faults.Names(),
		"rehearse --fault=lose-n":     {"lose-node"},
		"rehearse --recovery force":   {"force-new-cluster"},
		"rehearse --disaster second":  {"second-restore"},
		"check a.db --runtime ":       {"auto", "docker", "kube", "process"},
		"rehearse --hist":             {"--history"},
		"rehearse --load ":            {"heavy", "idle"},
		"rehearse --fault kill,wi":    {`kill\,wipe`},
		"gameday --fault ":            {"kill", "random", "stop", "wipe"},
		"inspect -w j":                {"json"},
		"inspect --write-out simple ": nil, // falls back to file names
	} {
		bash := exec.CommandContext(t.Context(), "bash", "--norc", "-c", string(script)+fmt.Sprintf(`
etcd-drill() { %s=1 %s "$@"; }
COMP_TYPE=9 COMP_LINE=%q COMP_POINT=${#COMP_LINE}
__start_etcd-drill
printf '%%s\n' "${COMPREPLY[@]}"`, programEnv, self, "etcd-drill "+line))
		out, err := bash.Output()
		if got := strings.Fields(string(out)); err != nil || !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("%s: got error %v and completions %q, want %q", line, err, got, want)
		}
	}
}

func TestEveryDocumentedFlagIsCompleted(t *testing.T) {
	t.Parallel()
	for _, cmd := range documentedCommands(newRoot(new(process))) {
		if cmd.DisableFlagParsing { // an embedded tool
			continue
		}
		args := slices.Concat([]string{cobra.ShellCompNoDescRequestCmd}, strings.Fields(cmd.CommandPath())[1:], []string{"--"})
		want := []string{"--help"}
		for _, flag := range documentedFlags(cmd) {
			want = append(want, "--"+flag.Name)
		}
		if hasAdvancedFlags(cmd) {
			want = append(want, helpAll)
		}
		out, _ := runInProcess(t, nil, exitPassed, args...)
		got := slices.DeleteFunc(strings.Fields(out), func(word string) bool { return !strings.HasPrefix(word, "--") })
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the completions %q, want %q", cmd.CommandPath(), got, want)
		}
	}
}
