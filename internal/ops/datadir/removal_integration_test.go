//go:build integration

package datadir

import (
	"path/filepath"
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
