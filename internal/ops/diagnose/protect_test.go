package diagnose

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// withCorruptDatabase leaves m1 with a corrupt database whose pages still have keys.
func withCorruptDatabase(f *Facts) {
	f.Host.Data.Verified = false
	f.Host.Data.Damage = "its database is corrupt"
	f.Host.Data.Holds = Holdings{Writes: true, Remains: true}
}

// withCorruptOnlyMember is like withCorruptDatabase, but m1 is the cluster's only member.
func withCorruptOnlyMember(f *Facts) {
	withCorruptDatabase(f)
	f.Host.Data.List = three()[:1]
}

// outcome is something that a step does if the user follows it.
type outcome struct {
	name   string
	isDone func(Step) bool
}

// runs is the outcome of a step whose script contains a command or an argument.
func runs(command string) outcome {
	return outcome{name: "runs " + command, isDone: func(s Step) bool { return strings.Contains(s.Script, command) }}
}

func stopsAndCopies() outcome {
	return outcome{name: "stops etcd and then copies its files", isDone: func(s Step) bool {
		return s.effect.action == "protect" && strings.Contains(s.Script, "stop-etcd\n  umask 077\n  test -e "+copyPrefix)
	}}
}

func copies() outcome {
	return outcome{name: "copies the files", isDone: runs(copyPrefix).isDone}
}

func starts() outcome {
	return outcome{name: "starts etcd", isDone: func(s Step) bool { return s.effect.starts || runs("start-etcd").isDone(s) }}
}

func restoresFromReplay(input string) outcome {
	return outcome{name: "restores what replay recovers from " + input, isDone: func(s Step) bool {
		return s.effect.restores && runs("etcd-drill replay").isDone(s) && runs(input).isDone(s)
	}}
}

func replaces(name string) outcome {
	return outcome{name: "replaces " + name, isDone: func(s Step) bool {
		return s.effect.newcomer.Name == name && slices.Equal(s.effect.removes.names(), []string{name})
	}}
}

// protection is the expected advice for a database that may be corrupt.
type protection struct {
	arrange func(*Facts)
	want    Condition
	// first is the outcome of the first step, if the order matters.
	first outcome
	// Some step must have each outcome in does, and no step may have one in avoids.
	does   []outcome
	avoids []outcome
	// says and omits are for what no effect or command shows: manual steps, and claims about the data.
	says  []string
	omits []string
}

func (p protection) check(t *testing.T) {
	f := newFacts()
	p.arrange(f)
	d := Decide(*f)
	text := textOf(d)
	if d.Condition != p.want || len(d.Steps) == 0 {
		t.Fatalf("got %s, want %s with steps:\n%s", d.Condition, p.want, text)
	}
	if p.first.isDone != nil && !p.first.isDone(d.Steps[0]) {
		t.Errorf("want a first step that %s", p.first.name)
	}
	for _, o := range p.does {
		if !slices.ContainsFunc(d.Steps, o.isDone) {
			t.Errorf("want a step that %s", o.name)
		}
	}
	for _, o := range p.avoids {
		if slices.ContainsFunc(d.Steps, o.isDone) {
			t.Errorf("want no step that %s", o.name)
		}
	}
	for _, phrase := range p.says {
		if !strings.Contains(text, phrase) {
			t.Errorf("want advice with %q", phrase)
		}
	}
	for _, phrase := range p.omits {
		if strings.Contains(text, phrase) {
			t.Errorf("want advice without %q", phrase)
		}
	}
	if t.Failed() {
		t.Logf("got:\n%s", text)
	}
}

func TestCorruptDatabaseWithKeys(t *testing.T) {
	for name, p := range map[string]protection{
		"the only member": {
			arrange: withCorruptOnlyMember,
			want:    NoDatabase,
			first:   stopsAndCopies(),
			does:    []outcome{restoresFromReplay("/data")},
			avoids:  []outcome{starts()},
			says:    []string{"corrupt database's pages"},
			omits:   []string{"--force"},
		},
		"that etcd would accept": {
			arrange: func(f *Facts) {
				withCorruptOnlyMember(f)
				f.Host.Data.Inconsistent = true
			},
			want:   NoDatabase,
			first:  stopsAndCopies(),
			avoids: []outcome{starts()},
			says:   []string{"restore --force"},
		},
		"in a container": {
			arrange: func(f *Facts) {
				withCorruptOnlyMember(f)
				f.Host.Commands = node.Commands{}
			},
			want:  NoDatabase,
			first: copies(),
			says:  []string{"restart policy"},
		},
		"the others are down": {
			arrange: withCorruptDatabase,
			want:    MembersDown,
			first:   stopsAndCopies(),
			does:    []outcome{runs("etcd-files-1-corrupt.tar.gz")},
			avoids:  []outcome{runs(walSuffix), starts()},
		},
		"the others have quorum": {
			arrange: func(f *Facts) {
				withCorruptDatabase(f)
				f.run(true, nil, 2, 3)
			},
			want:   MemberLost,
			does:   []outcome{replaces("m1")},
			avoids: []outcome{copies()},
			omits:  []string{"replay"},
		},
		"on a different host": {
			arrange: func(f *Facts) {
				withCorruptDatabase(f)
				f.Host.Data.Holds.Remains = false
				f.Lost = []string{"m2", "m3"}
				f.Archives = []string{"etcd-files-2-corrupt.tar.gz"}
			},
			want:  NoDatabase,
			does:  []outcome{restoresFromReplay("etcd-files-2-*")},
			says:  []string{"a corrupt one still has keys"},
			omits: []string{"a database is intact"},
		},
	} {
		t.Run(name, p.check)
	}
}

func TestDatabaseThatMayBeCorrupt(t *testing.T) {
	for name, p := range map[string]protection{
		"only suspected": {
			arrange: func(f *Facts) { f.Host.Data.Suspicion = "it may lack keys" },
			want:    MembersDown,
			first:   copies(),
			does:    []outcome{starts()},
			says:    []string{"it may lack keys"},
			omits:   []string{"no damage"},
		},
		"not verified": {
			arrange: func(f *Facts) { f.Host.Data.Verified = false },
			want:    MembersDown,
			does:    []outcome{starts()},
			says:    []string{"may not be intact"},
			omits:   []string{"no damage"},
		},
	} {
		t.Run(name, p.check)
	}
}
