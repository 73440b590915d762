package repo_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

type action struct {
	Inputs map[string]struct{ Default string }
	Runs   struct {
		Steps []struct{ Env map[string]string }
	}
}

func readAction(t *testing.T) (a action) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(readText(t, "action.yml")), &a); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestActionAcceptsTheDocumentedInputs(t *testing.T) {
	a := readAction(t)
	env := a.Runs.Steps[len(a.Runs.Steps)-1].Env
	for input := range strings.FieldsSeq("backup etcd rto labels install-only args") {
		if _, ok := a.Inputs[input]; !ok {
			t.Errorf("input %s is missing", input)
		}
		name := "INPUT_" + strings.ToUpper(strings.ReplaceAll(input, "-", "_"))
		if env[name] != "${{ inputs."+input+" }}" {
			t.Errorf("%s = %q, want the value of input %s", name, env[name], input)
		}
	}
}

func TestActionMapsInputsToArguments(t *testing.T) {
	program := filepath.Join(t.TempDir(), "etcd-drill")
	if err := subprocess.WriteProgram(program, []byte("#!/bin/sh\necho \"$@\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		inputs map[string]string
		want   string // FOLDER stands for the run directory
	}{
		{nil, "rehearse --out FOLDER --keep none"},
		{map[string]string{"rto": "60s", "args": "--lose all\n --keys 9"}, "rehearse --out FOLDER --keep none --rto 60s --lose all --keys 9"},
		{map[string]string{"backup": "b.db", "etcd": "3.6"}, "check b.db --out FOLDER --keep none --etcd 3.6"},
		{map[string]string{"args": "--keep all"}, "rehearse --out FOLDER --keep all"},
		{map[string]string{"args": "--keep-going"}, "rehearse --out FOLDER --keep none --keep-going"},
	} {
		temp := t.TempDir()
		cmd := exec.CommandContext(t.Context(), "bash", ".github/action/run.sh")
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "ETCD_DRILL_PROGRAM=" + program}
		for input, value := range c.inputs {
			cmd.Env = append(cmd.Env, "INPUT_"+strings.ToUpper(strings.ReplaceAll(input, "-", "_"))+"="+value)
		}
		out, err := cmd.CombinedOutput()
		got := strings.TrimSpace(string(out))
		for word := range strings.FieldsSeq(got) {
			if strings.HasPrefix(word, temp) {
				got = strings.Replace(got, word, "FOLDER", 1)
			}
		}
		if err != nil || got != c.want {
			t.Errorf("%v\n got %s, %v\nwant %s", c.inputs, got, err, c.want)
		}
	}
}

// GitHub only warns about an unknown input, so the action would rehearse instead of checking the backup.
func TestActionRefusesUnknownInputs(t *testing.T) {
	a := readAction(t)
	if got := a.Runs.Steps[len(a.Runs.Steps)-1].Env["ALL_INPUTS"]; got != "${{ toJSON(inputs) }}" {
		t.Errorf("ALL_INPUTS = %q, want every input", got)
	}
	for extra, wantCode := range map[string]int{"source": 64, "backups": 64, "install_only": 64, "Backup": 0} {
		inputs := map[string]string{extra: "b.db"}
		for name := range a.Inputs {
			inputs[name] = "text\n  \"that\": \"looks like an input\""
		}
		text, err := json.MarshalIndent(inputs, "", "  ") // the layout of toJSON
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "bash", ".github/action/run.sh")
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + t.TempDir(), "ETCD_DRILL_PROGRAM=true", "ALL_INPUTS=" + string(text)}
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != wantCode || wantCode != 0 && !strings.Contains(string(out), `no input "`+extra+`"`) {
			t.Errorf("input %s: got %q, %v; want exit code %d", extra, out, err, wantCode)
		}
	}
}

func TestActionPassesLabelsAfterThoseOfTheJob(t *testing.T) {
	steps := readAction(t).Runs.Steps
	if got := steps[len(steps)-1].Env["INPUT_LABELS"]; got != "${{ inputs.labels }}" {
		t.Errorf("INPUT_LABELS = %q, want the value of the input", got)
	}
	temp := t.TempDir()
	program := filepath.Join(temp, "etcd-drill")
	if err := subprocess.WriteProgram(program, []byte("#!/bin/sh\nprintenv ETCD_DRILL_LABELS\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	const labels = "participants=Ana, Zoë\nnote=$(id) * a=b"
	cmd := exec.CommandContext(t.Context(), "bash", ".github/action/run.sh")
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "ETCD_DRILL_PROGRAM=" + program, "ETCD_DRILL_LABELS=team=a", "INPUT_LABELS=" + labels,
	}
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "team=a\n"+labels+"\n" {
		t.Errorf("got %q, %v; want the job's label and then the input's", out, err)
	}
}

func TestActionOffersNoSecrets(t *testing.T) {
	const writeRun = `#!/bin/sh
while [ "$1" != --out ]; do shift; done
cd "$2" && mkdir 1 && touch evidence.json report.html report.json runbook.log verify.log 1/backup.log 1/restore.log 1/m1.log && exit 1
`
	for backup, want := range map[string]string{
		"b.db":      "report.html report.json",
		"(omitted)": "1 evidence.json report.html report.json 1/m1.log",
	} {
		temp := t.TempDir()
		program := filepath.Join(temp, "etcd-drill")
		if err := subprocess.WriteProgram(program, []byte(writeRun), 0o700); err != nil {
			t.Fatal(err)
		}
		outputs := filepath.Join(temp, "outputs")
		cmd := exec.CommandContext(t.Context(), "bash", ".github/action/run.sh")
		cmd.Env = []string{
			"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "ETCD_DRILL_PROGRAM=" + program, "INPUT_BACKUP=" + backup,
			"GITHUB_OUTPUT=" + outputs,
		}
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 1 {
			t.Fatalf("got %q, %v; want the program's exit code", out, err)
		}
		text, err := os.ReadFile(outputs)
		if err != nil {
			t.Fatal(err)
		}
		folder := os.DirFS(strings.TrimSpace(strings.TrimPrefix(string(text), "folder=")))
		top, _ := fs.Glob(folder, "*") // the patterns are valid
		below, _ := fs.Glob(folder, "*/*")
		if got := strings.Join(append(top, below...), " "); got != want {
			t.Errorf("with the backup %s, the folder has %q, want %q", backup, got, want)
		}
	}
}
