//go:build integration

package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestInterruptedJobIsSafeAndCanBeFinished(t *testing.T) {
	for kind := range hostKinds() {
		for _, c := range []struct {
			name          string
			do            job
			before, after string
		}{
			{"restore", restore, "old", "new"},
			{"restore without data", restore, "", "new"},
			{"undo", undo, "new", "old"},
			{"undo without data", undo, "new", ""},
		} {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				t.Parallel()
				for steps := 1; ; steps++ {
					h := newHost(t, kind)
					if c.before == "old" || c.after == "old" {
						check(t, writeMember(h.Layout, "old"))
					}
					if c.before == "new" {
						h.run(t, restore, "new")
					}
					if !h.crashAfter(t, steps, c.do, "new") {
						return
					}
					p := resolved(t, h.Layout)
					if !exists(p.startGuard()) && !holds(t, h.Layout, c.before) && !holds(t, h.Layout, c.after) {
						t.Fatalf("etcd could start on partial data after step %d:\n%s", steps, listing(t, h.root))
					}
					h.run(t, c.do, "new")
					wantData(t, h.Layout, c.after)
					if history := h.status(t).History; c.before != "" {
						wantData(t, history[len(history)-1].Kept, c.before)
					}
					for _, leftover := range []string{startGuardName, "etcd-drill-", stagingName, "/incoming", "conflict", newSuffix + " "} {
						if all := listing(t, h.root); strings.Contains(all, leftover) {
							t.Fatalf("%s was left behind after step %d:\n%s", leftover, steps, all)
						}
					}
				}
			})
		}
	}
}

func TestRestoredDataInheritsOwnerOfEmptyDirectory(t *testing.T) {
	needs.Root(t)
	want := owner{uid: 1234, gid: 5678}
	h := newHost(t, "WAL elsewhere")
	check(t, errors.Join(os.Mkdir(h.DataDir, 0o700), setOwner(h.DataDir, want)))
	h.run(t, restore, "new")
	check(t, filepath.Walk(h.root, func(path string, info os.FileInfo, err error) error {
		if err == nil && path != h.root && ownerOf(info) != want {
			t.Errorf("%s has owner %v, want %v", path, ownerOf(info), want)
		}
		return err
	}))
}

func TestRepeatedRestoresAndUndosKeepAllData(t *testing.T) {
	for kind := range hostKinds() {
		t.Run(kind, func(t *testing.T) {
			h := newHost(t, kind)
			check(t, writeMember(h.Layout, "old"))
			live := "old"
			for i, step := range []struct {
				do         job
				plan, want string
			}{
				{restore, "a", "a"}, {restore, "b", "b"}, {undo, "b", "a"}, {restore, "c", "c"}, {undo, "c", "a"}, {undo, "a", "old"},
				{restore, "a", "a"},
			} {
				h.run(t, step.do, step.plan)
				wantData(t, h.Layout, step.want)
				wantData(t, h.status(t).History[i].Kept, live)
				live = step.want
			}
			history := h.status(t).History
			for i, name := range map[int]string{2: "b", 4: "c", 5: "a", 6: "old"} {
				wantData(t, history[i].Kept, name)
			}
		})
	}
}

// A restore can be aborted until it begins to put its data in place.
func TestAbortAfterInterruption(t *testing.T) {
	for kind := range hostKinds() {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			for steps := 1; ; steps++ {
				h := newHost(t, kind)
				check(t, writeMember(h.Layout, "old"))
				before := listing(t, h.root)
				h.crashAfter(t, steps, restore, "new")
				d := h.open(t)
				pending := d.Status().Pending
				err := d.Abort()
				check(t, d.Close())
				if pending != nil && !pending.Cancelable {
					wantError(t, err, ErrPending)
					return
				}
				check(t, err)
				if after := listing(t, h.root); after != before {
					t.Fatalf("after step %d, got:\n%s\nwant:\n%s", steps, after, before)
				}
			}
		})
	}
}
