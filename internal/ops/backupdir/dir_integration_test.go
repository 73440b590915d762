//go:build integration

package backupdir

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

func TestRandomJobsLoseNothing(t *testing.T) {
	deleted := 0
	from, to := etcdtest.SeedsOr(t, "0-7")
	for seed := from; seed <= to; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		dir := t.TempDir()
		now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		var required []string // the contents that must never be deleted
		newest := map[Source]job{}
		for id := range 60 {
			now = now.Add(time.Duration(random.IntN(8)-2) * 5 * time.Hour) // the clock may stand still or go back
			j := job{content: snapshot(id), verified: random.IntN(5) > 0, failAt: random.IntN(12), isKilled: random.IntN(2) == 0}
			j.backup = Backup{Source: Source{Cluster: 1, Host: fmt.Sprint(random.IntN(2))}, Time: now, Keys: 1000 - 500*int64(random.IntN(12)/11)}
			j.policy = Policy{Last: random.IntN(3), Daily: random.IntN(3)}
			if name := contents(t, dir)[string(newest[j.backup.Source].content)]; name != "" && random.IntN(10) == 0 {
				// The user replaces a backup with a file of their own.
				required = slices.DeleteFunc(required, func(content string) bool { return content == string(newest[j.backup.Source].content) })
				required = append(required, string(snapshot(-id)))
				check(t, os.WriteFile(filepath.Join(dir, name), snapshot(-id), 0o600))
				delete(newest, j.backup.Source)
			}
			saved, committed, pruning := j.run(t, dir)
			deleted += len(pruning.Deleted)
			if previous := newest[j.backup.Source]; committed && j.backup.Keys < previous.backup.Keys {
				required = append(required, string(previous.content))
			}
			if committed {
				newest[j.backup.Source] = j
			} else if saved {
				required = append(required, string(j.content))
			}
			files := contents(t, dir)
			for _, last := range newest {
				if name := files[string(last.content)]; !strings.HasSuffix(name, "-1.db") {
					t.Fatalf("seed %d, job %d: the newest verified backup has the name %q", seed, id, name)
				}
			}
			if i := slices.IndexFunc(required, func(content string) bool { return files[content] == "" }); i >= 0 {
				t.Fatalf("seed %d, job %d: %.11q was deleted", seed, id, required[i])
			}
		}
	}
	if deleted == 0 {
		t.Error("no job has deleted anything")
	}
}
