package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

// The same draws must also reach the states of production members. Drawing them takes seconds, so one test checks both.
func TestEveryStepIsDrawn(t *testing.T) {
	etcdtest.SkipIfShort(t)
	t.Parallel()
	verbs := scenario.DrawnVerbs()
	const restart = `(restart: m\d|(kill|stop|lose-power): m\d; heal: all); `
	// No step between "compare: later" and the restart is "compare" or starts the writers.
	const uncompared = `compare: later; (([a-z-]+: [^0-9;][^;]*|compact); )*`
	missing := map[string]*regexp.Regexp{
		"a restart right after a Raft snapshot": regexp.MustCompile(uncompared + `request: fill-log; heal: all; ` + restart),
		"a restart right after a restore":       regexp.MustCompile(`(restore|recover): [^;]*; (restart|kill|stop): all; `),
		"a restart right after a join":          regexp.MustCompile(`add: m9; ` + restart),
		"a restart after a backlog and a Raft snapshot": regexp.MustCompile( // see docs/etcd-bugs/stale-snapshot.md
			`snapshot-count=100.*` + uncompared + `pause: m\d; ((request: [^;]*|writes: pause); )*request: fill-log; heal: all; ` + restart),
		"a leader that has missed an addition and other changes": regexp.MustCompile(
			`(kill|stop): m1; (request: fill-log; )?add: m9; (remove: m8; )?(request: [^;]*; ){4,}(compact; )?heal: all; move-leader: m1; `),
		"a purged WAL": regexp.MustCompile(`max-wals=1.* writes: 24000; .*restart: all; `),
	}
	var sequences, lenient int
	explorer, _ := drawRehearsals(t, capableMachine, 0, "--seed 1")
	const minDraws, maxDraws = 48, 200 // any change to a round shifts the draw at which a rare state first appears
	for draws := 0; draws < minDraws || draws < maxDraws && len(missing)+len(verbs) > 0; draws++ {
		r := explorer.Next()
		if r.Steps == nil {
			continue
		}
		text := r.Spec.EtcdFlags + " "
		for _, step := range r.Steps {
			text += step.String() + "; "
			verbs = slices.DeleteFunc(verbs, func(verb scenario.Verb) bool { return verb == step.Verb })
		}
		if warnings := (scenario.Scenario{Steps: r.Steps}).Warnings(scenario.Run{Members: r.Spec.Members}); warnings != nil {
			t.Errorf("%v cannot pass: %v", r.Steps, warnings)
		}
		for name, pattern := range missing {
			if pattern.MatchString(text) {
				delete(missing, name)
			}
		}
		if sequences++; strings.Contains(text, "strict-reconfig-check=false") {
			lenient++
		}
	}
	if len(verbs) > 0 {
		t.Errorf("no sequence has %v. Draw them in a round, or set changes or notDrawn in the table of steps", verbs)
	}
	for name := range missing {
		t.Errorf("no sequence has %s", name)
	}
	if lenient == 0 || lenient > sequences/3 {
		t.Errorf("%d of %d sequences disable strict-reconfig-check, want a few", lenient, sequences)
	}
}
