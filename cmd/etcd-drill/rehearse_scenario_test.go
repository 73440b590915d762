package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// readScenario returns the spec and the targets of the file at a path.
func (r *rehearseCommand) readScenario(path string, flags *pflag.FlagSet) (spec.Spec, drill.Goals, error) {
	file, err := readScenarioText(r.proc, path)
	if err != nil {
		return spec.Spec{}, drill.Goals{}, err
	}
	return r.parseScenario(file, flags)
}

// scenarioCommand returns the rehearse command with the given flags, and writes the files to a new working directory.
func scenarioCommand(t *testing.T, files map[string]string, args ...string) (*rehearseCommand, *pflag.FlagSet) {
	t.Helper()
	r := &rehearseCommand{}
	r.proc = newProcess(t)
	writeFiles(t, r.proc.dir, files)
	r.spec = spec.DefaultSpec()
	flags := pflag.NewFlagSet("rehearse", pflag.ContinueOnError)
	r.addFlags(flags)
	if err := errors.Join(flags.Parse(args), r.validate(flags)); err != nil {
		t.Fatal(err)
	}
	return r, flags
}

func TestFlagsOverrideAScenarioAndItsSettingsStayInIt(t *testing.T) {
	t.Parallel()
	r, flags := scenarioCommand(t, map[string]string{
		"a.yaml": "members: 5\nworkers: 2\nvalue-size: 1Ki\nrto: 1m\nmax-lost: 0\netcd-flag: [snapshot-count=100]\nsteps: [compact]",
		"b.yaml": "steps: [compact]",
	}, "--workers", "7", "--rto", "5s")
	a, goals, err := r.readScenario("a.yaml", flags)
	if err != nil || a.Members != 5 || a.Workers != 7 || a.ValueBytes != 1024 || a.EtcdFlags != "snapshot-count=100" {
		t.Fatalf("got %+v, %v", a, err)
	}
	if *goals.RTO != 5*time.Second || *goals.MaxLost != 0 {
		t.Errorf("got the targets %v and %d", goals.RTO, *goals.MaxLost)
	}
	b, goals, err := r.readScenario("b.yaml", flags)
	if err != nil || b.Members != 3 || b.EtcdFlags != "" || goals.MaxLost != nil {
		t.Errorf("the second file got the settings of the first: %+v, %+v, %v", b, goals, err)
	}
}

func TestScenarioMistakesAreUsageErrors(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct{ text, args string }{
		"a.yaml:2: unknown step":       {text: "steps:\n- kil: m1"},
		"a.yaml:3: \"writes: 1\" is":   {text: "steps:\n- kill: all\n- writes: 1"},
		"a.yaml:2: \"kill: m5\" is":    {text: "members: 5\nsteps: [kill: m5]", args: "--members 3"},
		"a.yaml:1: invalid rto":        {text: "rto: soon\nsteps: [compact]"},
		"a.yaml:1: invalid tls":        {text: "tls: sure\nsteps: [compact]"},
		"a.yaml:1: --value-size 1 is":  {text: "value-size: 1\nsteps: [compact]"},
		"a.yaml:1: invalid --max-lost": {text: "max-lost: -1\nsteps: [compact]"},
		"a.yaml: the file is empty":    {},
		"version cannot change":        {text: "steps: [compact]", args: "--etcd 3.6,3.7"},
		"cannot be used with --fault":  {text: "steps: [compact]", args: "--fault kill"},
		"a.yaml:1: max-lost cannot":    {text: "max-lost: 0\nsteps: [compact]", args: "--app true"},
		"no such file":                 {args: "--scenario b.yaml"},
	} {
		r, flags := scenarioCommand(t, map[string]string{"a.yaml": c.text}, strings.Fields("--dry-run --scenario . "+c.args)...)
		if _, _, err := r.plan(t.Context(), flags); !errors.As(err, new(usageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}
}

func TestExampleScenariosAreValid(t *testing.T) {
	t.Parallel()
	dir, err := filepath.Abs("../../docs/examples/scenarios")
	if err != nil {
		t.Fatal(err)
	}
	files, err := scenarioFiles(new(process), dir)
	if err != nil {
		t.Fatal(err)
	}
	r, flags := scenarioCommand(t, nil)
	for _, file := range files {
		if _, _, err := r.readScenario(file, flags); err != nil {
			t.Error(err)
		}
	}
}
