package backupdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// keptOf returns the numbers below n whose snapshots are in the directory.
func keptOf(t *testing.T, dir string, n int) string {
	t.Helper()
	files := contents(t, dir)
	var kept []string
	for i := range n {
		if files[string(snapshot(i))] != "" {
			kept = append(kept, fmt.Sprint(i))
		}
	}
	return strings.Join(kept, " ")
}

func openDir(t *testing.T, dir string) *Dir {
	t.Helper()
	d, err := Open(t.Context(), dir, func() {})
	check(t, err)
	return d
}

func TestBackupsBeforeDrops(t *testing.T) {
	for name, c := range map[string]struct {
		keys     []int64
		leased   []int64 // the keys that have a lease, among those above
		released int     // the number of backups whose records lack Unleased
		want     string
	}{
		"a lock comes and goes":         {keys: []int64{9, 8, 9, 8, 9}, leased: []int64{1, 0, 1, 0, 1}, want: "4"},
		"leased keys hide no drop":      {keys: []int64{100, 100, 100}, leased: []int64{0, 50, 50}, want: "0 2"},
		"small drops after a large one": {keys: []int64{1000, 500, 9, 1, 9, 1, 9, 1, 9, 1, 1}, want: "0 1 2 8 10"},
		"ever larger drops":             {keys: []int64{10, 1, 20, 1, 30, 1, 40, 1, 50, 1}, want: "4 6 8 9"},
		"drops kept by 2a7829e9":        {keys: []int64{2, 1, 2, 1, 2, 1, 2, 1, 2, 1, 9, 1}, released: 10, want: "0 2 4 6 8 10 11"},
		"leased keys after an upgrade":  {keys: []int64{9, 9, 9}, leased: []int64{4, 4, 4}, released: 1, want: "2"},
		"a drop during the upgrade":     {keys: []int64{2, 1, 9, 1, 9, 1, 9, 1, 9, 1}, released: 1, want: "0 2 4 6 8 9"},
	} {
		dir := t.TempDir()
		for i, keys := range c.keys {
			backup := Backup{Time: time.Unix(int64(i), 0), Keys: keys}
			if i < len(c.leased) {
				keys -= c.leased[i]
			}
			if i >= c.released {
				backup.Unleased = &keys
			}
			job{backup: backup, content: snapshot(i), verified: true, policy: Policy{Last: 1}}.run(t, dir)
		}
		if got := keptOf(t, dir, len(c.keys)); got != c.want {
			t.Errorf("%s: kept %s, want %s", name, got, c.want)
		}
	}
}

// No job has pruned yet if there was no policy, or if the cluster was unhealthy or the uploads have failed.
func TestDropIsKnownAfterTheUserDeletesSpareFiles(t *testing.T) {
	keys := []int64{1000, 10, 10, 10}
	for _, jobs := range []string{"VVVV", "NNNN", "NVVV"} { // Verified, or No verdict
		dir := t.TempDir()
		for i, letter := range jobs {
			backup := Backup{Time: time.Unix(int64(i), 0), Unleased: &keys[i]}
			job{backup: backup, content: snapshot(i), verified: letter == 'V'}.run(t, dir)
			d := openDir(t, dir)
			d.CountKeys = func(path string) (int64, error) {
				text, err := os.ReadFile(path)
				return keys[text[len("snapshot ")]-'0'], err
			}
			switch i {
			case 2:
				spare, err := d.Spare(Source{})
				check(t, err)
				for _, path := range slices.Concat(spare.Older.Paths, spare.Unverified.Paths) {
					check(t, os.Remove(path))
				}
			case 3:
				_, err := d.Prune(Source{}, Policy{Last: 1})
				_, unverifiedErr := d.PruneUnverified(Source{}, Policy{Last: 1})
				check(t, errors.Join(err, unverifiedErr))
			}
			check(t, d.Close())
		}
		if got := keptOf(t, dir, len(jobs)); got != "0 3" {
			t.Errorf("%s: kept %s, want 0 3", jobs, got)
		}
	}
}

func TestNothingIsSpareIfADropCannotBeRecorded(t *testing.T) {
	dir := t.TempDir()
	for i := range 3 {
		job{content: snapshot(i)}.run(t, dir)
	}
	d := openDir(t, dir)
	d.CountKeys = func(path string) (int64, error) {
		text, err := os.ReadFile(path)
		return []int64{1000, 10, 10}[text[len("snapshot ")]-'0'], err
	}
	d.beforeChange = func() error { return syscall.ENOSPC }
	if spare, err := d.Spare(Source{}); !errors.Is(err, syscall.ENOSPC) || len(spare.Unverified.Paths) > 0 {
		t.Errorf("got %+v and the error %v, want no file and ENOSPC", spare, err)
	}
	check(t, d.Close())
}

func TestUnverifiedSnapshots(t *testing.T) {
	// Each letter is a job: Verified, Failed, No verdict, no verdict for an Other cluster, or killed without a Record of its source.
	for jobs, want := range map[string]string{
		"NNNN":       "3",
		"NFFFN":      "1 4",
		"FFVFFVFFFV": "0 2 5 6 8 9",
		"RNONON":     "0 2 4 5",
	} {
		dir := t.TempDir()
		for i, letter := range jobs {
			j := job{content: snapshot(i), verified: letter == 'V', failed: letter == 'F'}
			if letter == 'O' {
				j.backup.Source.Cluster = 2
			}
			if letter == 'R' {
				d := openDir(t, dir)
				check(t, errors.Join(os.WriteFile(d.statePath("snapshot.part"), j.content, 0o600), d.Close()))
				continue
			}
			j.run(t, dir)
		}
		d := openDir(t, dir)
		if pruning, err := d.PruneUnverified(Source{}, Policy{}); err != nil || len(pruning.Deleted) > 0 {
			t.Errorf("%s: deleted %q without a policy (%v)", jobs, pruning.Deleted, err)
		}
		_, err := d.PruneUnverified(Source{}, Policy{Daily: 1})
		check(t, errors.Join(err, d.Close()))
		if got := keptOf(t, dir, len(jobs)); got != want {
			t.Errorf("%s: kept %s, want %s", jobs, got, want)
		}
	}
}

func TestUnverifiedSnapshotsBeforeDrops(t *testing.T) {
	const uncountable = -1
	for name, c := range map[string]struct {
		jobs string // Verified, or No verdict
		keys []int64
		want string
	}{
		"wiped":                           {"NNNN", []int64{90, 100, 0, 0}, "1 3"},
		"wiped, verified, and then grown": {"NVVN", []int64{100, 0, 100, 100}, "0 2 3"},
		"many drops":                      {"NNNNNNNNNN", []int64{50, 0, 40, 0, 30, 0, 20, 0, 10, 0}, "0 2 4 8 9"},
		"cannot be counted":               {"NNNN", []int64{100, uncountable, 100, 100}, "1 3"},
	} {
		dir := t.TempDir()
		for i, letter := range c.jobs {
			d := openDir(t, dir)
			d.CountKeys = func(path string) (int64, error) {
				text, err := os.ReadFile(path)
				id := text[len("snapshot ")] - '0'
				if c.keys[id] == uncountable {
					err = os.ErrPermission
				}
				return c.keys[id], err
			}
			_, err := d.PruneUnverified(Source{}, Policy{Last: 1})
			check(t, errors.Join(err, d.Expect(Backup{}), os.WriteFile(d.Partial(), snapshot(i), 0o600)))
			if letter == 'V' {
				_, err = d.Commit(Backup{Time: time.Unix(int64(i), 0), Unleased: &c.keys[i]})
				_, pruneErr := d.Prune(Source{}, Policy{Last: 1})
				check(t, errors.Join(err, pruneErr))
			} else {
				_, err = d.Salvage(false)
				spare, spareErr := d.Spare(Source{})
				_, pruneErr := d.PruneUnverified(Source{}, Policy{Last: 1})
				check(t, errors.Join(err, spareErr, pruneErr))
				if i > 0 && c.keys[i] == 0 && slices.Contains(spare.Unverified.Paths, filepath.Join(dir, contents(t, dir)[string(snapshot(i-1))])) {
					t.Errorf("%s: the user is told to delete snapshot %d", name, i-1)
				}
			}
			check(t, d.Close())
		}
		if got := keptOf(t, dir, len(c.jobs)); got != c.want {
			t.Errorf("%s: kept %s, want %s", name, got, c.want)
		}
	}
}

func TestOverduePruningNeedsAnUpload(t *testing.T) {
	dir := t.TempDir()
	for i := range 3 {
		job{backup: Backup{Time: time.Unix(int64(i), 0)}, content: snapshot(i), verified: true}.run(t, dir)
	}
	d := openDir(t, dir)
	defer func() { check(t, d.Close()) }()
	var uploads []string
	failing := func(path string) error {
		uploads = append(uploads, path)
		return os.ErrDeadlineExceeded
	}
	if _, err := d.PruneOverdue(Source{}, Policy{Last: 3}, failing); err != nil || len(uploads) > 0 {
		t.Fatalf("uploaded %q although nothing has expired (%v)", uploads, err)
	}
	if _, err := d.PruneOverdue(Source{}, Policy{Last: 1}, failing); err == nil || keptOf(t, dir, 3) != "0 1 2" {
		t.Fatalf("kept %s after a failed upload (%v)", keptOf(t, dir, 3), err)
	}
	spare, err := d.Spare(Source{})
	if err != nil || len(spare.Older.Paths) != 2 || slices.Contains(spare.Older.Paths, uploads[0]) {
		t.Errorf("got spare files %+v (%v), want all except %s", spare, err, uploads[0])
	}
	check(t, d.MarkUploaded(uploads[0]))
	if _, err := d.PruneOverdue(Source{}, Policy{Last: 1}, failing); err != nil || keptOf(t, dir, 3) != "2" {
		t.Errorf("kept %s after an upload (%v)", keptOf(t, dir, 3), err)
	}
}
