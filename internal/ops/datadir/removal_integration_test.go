//go:build integration

package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// After every step of a job, some files are removed. The job must then be finished or canceled, and a new restore must succeed.
func TestInterruptedJobCanBeEndedAfterARemoval(t *testing.T) {
	for _, kind := range []string{"default", "no atomic exchange", "WAL elsewhere"} {
		for jobName, do := range map[string]job{"restore": restore, "undo": undo} {
			for _, pattern := range []string{"etcd-drill/incoming-*", "etcd-drill/before-*", "etcd-drill", "member", startGuardName} {
				t.Run(kind+"/"+jobName+"/"+pattern, func(t *testing.T) {
					t.Parallel()
					for steps := 1; ; steps++ {
						h := newHost(t, kind)
						check(t, writeMember(h.Layout, "old"))
						if jobName == "undo" {
							h.run(t, restore, "new")
						}
						if !h.crashAfter(t, steps, do, "new") {
							return
						}
						removeMatches(t, filepath.Join(h.DataDir, pattern))
						h.run(t, settle, "")
						if pattern != "member" && len(h.status(t).Guards) == 0 && !holds(t, h.Layout, "old") && !holds(t, h.Layout, "new") {
							t.Fatalf("etcd could start on partial data after step %d:\n%s", steps, listing(t, h.root))
						}
						h.run(t, restore, "next")
						wantData(t, h.Layout, "next")
						if guards := h.status(t).Guards; len(guards) > 0 {
							t.Fatalf("%v left behind after step %d", guards, steps)
						}
					}
				})
			}
		}
	}
}

// Earlier releases kept a separate WAL in the WAL directory. Their jobs can be finished and undone, wherever they were interrupted.
func TestWALThatWasKeptInTheWALDirectory(t *testing.T) {
	for steps, crashed := 1, true; crashed; steps++ {
		h := newHost(t, "WAL elsewhere")
		check(t, writeMember(h.Layout, "old"))
		crashed = h.crashAfter(t, steps, restore, "new")
		kept, err := filepath.Glob(h.DataDir + "/etcd-drill/before-*/wal")
		check(t, err)
		for _, dir := range kept {
			earlier := resolved(t, h.Layout).walSlot(filepath.Base(filepath.Dir(dir)))
			check(t, errors.Join(os.MkdirAll(filepath.Dir(earlier), 0o700), os.Rename(dir, earlier)))
		}
		h.run(t, restore, "new")
		wantData(t, h.status(t).History[0].Kept, "old")
		h.run(t, undo, "new")
		wantData(t, h.Layout, "old")
		if all := listing(t, h.WALDir); strings.Contains(all, keptPrefix) {
			t.Fatalf("after step %d, data is still kept in the WAL directory:\n%s", steps, all)
		}
	}
}
