package sweep

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runrecord"
)

// lateRuntime is a runtime whose engine creates one resource just after the first sweep.
type lateRuntime struct {
	harness.Runtime
	sweeps, created int
}

func (l *lateRuntime) Name() string { return "late" }

func (l *lateRuntime) Sweep(context.Context, string) (int, error) {
	l.sweeps++
	if l.sweeps == 1 {
		l.created = 1
		return 0, nil
	}
	removed := l.created
	l.created = 0
	return removed, nil
}

func TestResourceCreatedAfterRunExitIsSwept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := t.TempDir()
		runtime := &lateRuntime{}
		record := filepath.Join(state, "0123abcd.jsonl")
		lines := `{"workDir":"` + filepath.Join(t.TempDir(), "gone") + `","runtime":"late"}` + "\n" + `{"kind":"network","name":"n"}` + "\n"
		if err := errors.Join(os.WriteFile(record, []byte(lines), 0o600), os.Chtimes(record, time.Now(), time.Now())); err != nil {
			t.Fatal(err)
		}
		swept, err := Sweeper{Runtimes: []harness.Runtime{runtime}, StateDir: state}.Dead(t.Context(), "")
		if err != nil || len(swept) != 1 || swept[0].Removed != 1 || runtime.created != 0 {
			t.Errorf("got %+v, %v with %d remaining; want 1 resource removed and none remaining", swept, err, runtime.created)
		}
		if _, err := os.Stat(record); err == nil {
			t.Error("the record still exists after the sweep")
		}
	})
}

func TestFutureRecordDoesNotBlockSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := t.TempDir()
		record := filepath.Join(state, "0123abcd.jsonl")
		lines := `{"runtime":"late"}` + "\n" + `{"kind":"network","name":"n"}` + "\n"
		tomorrow := time.Now().Add(24 * time.Hour)
		if err := errors.Join(os.WriteFile(record, []byte(lines), 0o600), os.Chtimes(record, tomorrow, tomorrow)); err != nil {
			t.Fatal(err)
		}
		swept, err := Sweeper{Runtimes: []harness.Runtime{&lateRuntime{}}, StateDir: state}.Dead(t.Context(), "")
		if err != nil || len(swept) != 1 || swept[0].Removed != 1 {
			t.Errorf("got %+v, %v; want 1 resource removed", swept, err)
		}
	})
}

// engineRuntime is a runtime on the given engine that has no leftover resources.
type engineRuntime struct {
	harness.Runtime
	engine harness.Engine
}

func (r engineRuntime) Name() string { return "resident" }

func (r engineRuntime) Engine() harness.Engine { return r.engine }

func (r engineRuntime) Sweep(context.Context, string) (int, error) { return 0, nil }

func TestRunIsSweptOnlyOnItsEngine(t *testing.T) {
	original := harness.Engine{ID: "A", Host: "unix:///a"}
	for _, c := range []struct {
		recorded, current harness.Engine
		swept, force      bool
	}{
		{recorded: original, current: original, swept: true},
		{recorded: original, current: harness.Engine{ID: "A", Host: "tcp://a"}, swept: true},
		{recorded: original, current: harness.Engine{ID: "B", Host: "unix:///a"}},
		{recorded: original, current: harness.Engine{Host: "unix:///a"}},
		{recorded: harness.Engine{Host: "unix:///a"}, current: harness.Engine{Host: "unix:///a"}, swept: true},
		{recorded: harness.Engine{Host: "unix:///a"}, current: harness.Engine{Host: "unix:///b"}},
		{recorded: harness.Engine{}, current: original, swept: true}, // older versions recorded no engine
		{recorded: original, current: harness.Engine{ID: "B", Host: "unix:///b"}, force: true, swept: true},
	} {
		state := t.TempDir()
		run, err := harness.NewRun(harness.RunConfig{
			StateDir: state, WorkDir: filepath.Join(t.TempDir(), "work"), Runtime: "resident", Engine: c.recorded,
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := run.Leave(false); err != nil {
			t.Fatal(err)
		}
		sweeper := Sweeper{Runtimes: []harness.Runtime{engineRuntime{engine: c.current}}, StateDir: state}
		sweep := sweeper.Dead
		if c.force {
			sweep = sweeper.Forced
		}
		swept, err := sweep(t.Context(), run.ID())
		if (len(swept) == 1) != c.swept || (err == nil) != c.swept {
			t.Errorf("%+v: got %v, %v; want swept: %t", c, swept, err, c.swept)
		}
		records, err := runrecord.DeadIDs(state)
		if err != nil || (len(records) == 0) != c.swept {
			t.Errorf("%+v: got records %v, %v; want none only after a sweep", c, records, err)
		}
	}
}
