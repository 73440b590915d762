package datadir

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got error %v, want %v", err, want)
	}
}

// host describes a member's directories and how a test opens them.
type host struct {
	Layout
	root       string
	noExchange bool
}

// hostKinds returns functions that set up a host without data under a root directory.
func hostKinds() map[string]func(t *testing.T, root string) host {
	plain := func(root string) host { return host{root: root, DataDir: root + "/data"} }
	withWAL := func(walDir string) func(*testing.T, string) host {
		return func(_ *testing.T, root string) host {
			h := plain(root)
			h.WALDir = filepath.Join(root, walDir)
			return h
		}
	}
	return map[string]func(*testing.T, string) host{
		"default":          withWAL("data/member/wal"),
		"WAL elsewhere":    withWAL("disk/wal"),
		"WAL in data":      withWAL("data/wal"),
		"WAL under member": withWAL("data/member/logs/wal"),
		"no atomic exchange": func(_ *testing.T, root string) host {
			h := plain(root)
			h.noExchange = true
			return h
		},
		"links without targets": func(t *testing.T, root string) host {
			check(t, errors.Join(os.Symlink("volume/data", root+"/data"), os.Symlink(root+"/disk", root+"/wal")))
			return withWAL("wal")(t, root)
		},
		"member/wal is a link": func(t *testing.T, root string) host {
			check(t, errors.Join(os.MkdirAll(root+"/data/member", 0o700), os.Symlink("../../disk", root+"/data/member/wal")))
			return plain(root)
		},
	}
}

func newHost(t *testing.T, kind string) host { return hostKinds()[kind](t, t.TempDir()) }

func resolved(t *testing.T, l Layout) paths {
	t.Helper()
	p, err := l.resolve()
	check(t, err)
	return p
}

// open opens the host's data directory. The caller closes it.
func (h host) open(t *testing.T) *Dir {
	t.Helper()
	d, err := Open(h.Layout)
	check(t, err)
	d.noExchange = h.noExchange
	return d
}

func (h host) status(t *testing.T) Status {
	t.Helper()
	status, err := Inspect(h.Layout)
	check(t, err)
	return status
}

// memberFiles returns the paths of the files that writeMember creates. Some names are the same for all data, and others are not.
func memberFiles(p place, name string) []string {
	return []string{p.db(), p.member + "/snap/" + name + ".snap", p.wal + "/0.wal", p.wal + "/" + name + ".wal"}
}

// writeMember creates a member's files, each with the name as its content.
func writeMember(l Layout, name string) error {
	p, err := l.resolve()
	if err != nil {
		return err
	}
	for _, path := range memberFiles(p.live(), name) {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(name), 0o600))
	}
	return err
}

// holds reports whether the layout has all of the named data and no other data. The name "" stands for no data.
func holds(t *testing.T, l Layout, name string) bool {
	t.Helper()
	p := resolved(t, l).live()
	found, err := filepath.Glob(p.member + "/snap/*")
	check(t, err)
	segments, err := p.walFiles()
	check(t, err)
	found = append(found, segments...)
	if name == "" {
		return len(found) == 0
	}
	return len(found) == len(memberFiles(p, name)) && !slices.ContainsFunc(found, func(path string) bool {
		data, err := os.ReadFile(path)
		return err != nil || string(data) != name
	})
}

func wantData(t *testing.T, l Layout, name string) {
	t.Helper()
	if !holds(t, l, name) {
		t.Fatalf("%+v does not hold exactly the data %q:\n%s", l, name, listing(t, filepath.Dir(l.DataDir)))
	}
}

// listing describes all files and directories under root.
func listing(t *testing.T, root string) string {
	t.Helper()
	var lines []string
	check(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		var data []byte
		if entry.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		lines = append(lines, strings.TrimPrefix(path, root)+" "+string(data))
		return err
	}))
	return strings.Join(lines, "\n")
}

// stage stages data whose name is the plan.
func stage(t *testing.T, d *Dir, plan string) error {
	return d.Stage(t.Context(), Request{Plan: plan}, func(_ context.Context, target Layout) error { return writeMember(target, plan) })
}

// restore does what the restore command does, which includes continuing an interrupted restore.
func restore(t *testing.T, d *Dir, plan string) {
	t.Helper()
	if !d.Status().Completed(plan) {
		check(t, stage(t, d, plan))
		check(t, d.Commit(t.Context()))
		check(t, d.Finish())
	}
}

// undo undoes the restore with the given plan, or continues doing so.
func undo(t *testing.T, d *Dir, plan string) {
	t.Helper()
	if d.Status().Completed(plan) {
		check(t, d.StageUndo(nil))
		check(t, d.Commit(t.Context()))
		check(t, d.Finish())
	}
}

// job is restore or undo.
type job func(t *testing.T, d *Dir, plan string)

func (h host) run(t *testing.T, do job, plan string) {
	t.Helper()
	d := h.open(t)
	do(t, d, plan)
	check(t, d.Close())
}

type crash struct{}

// crashAfter runs a job and abandons it after the given number of steps. It returns false if the job has fewer steps.
func (h host) crashAfter(t *testing.T, steps int, do job, plan string) (crashed bool) {
	t.Helper()
	d := h.open(t)
	d.afterStep = func() {
		if steps--; steps == 0 {
			panic(crash{})
		}
	}
	defer func() {
		check(t, d.lock.Close())
		if value := recover(); value != nil {
			if _, crashed = value.(crash); !crashed {
				panic(value)
			}
		}
	}()
	do(t, d, plan)
	return false
}

// crashWhen runs a job with the plan "new", and abandons it after the first step at which the condition holds.
func (h host) crashWhen(t *testing.T, do job, condition func() bool) {
	t.Helper()
	crashed := h.crashAfter(t, 0, func(t *testing.T, d *Dir, plan string) {
		d.afterStep = func() {
			if condition() {
				panic(crash{})
			}
		}
		do(t, d, plan)
	}, "new")
	if !crashed {
		t.Fatal("the condition never held")
	}
}
