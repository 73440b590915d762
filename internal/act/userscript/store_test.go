package userscript

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

func TestDamageCorruptsOnlyTheLatestBackupAfterARotation(t *testing.T) {
	dir := t.TempDir()
	latest := filepath.Join(dir, "latest")
	previous := filepath.Join(dir, "previous")
	if err := os.WriteFile(latest, []byte("old"), 0o400); err != nil {
		t.Fatal(err)
	}
	before, err := Store(dir).Files(t.Context())
	if err := errors.Join(err, os.Rename(latest, previous), os.WriteFile(latest, []byte("12345"), 0o400)); err != nil {
		t.Fatal(err)
	}
	if _, err := Store(dir).Damage(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{previous: "old", latest: "12245"} {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s contains %q, %v, want %q", path, got, err, want)
		}
	}
}

func TestDamageCorruptsEveryCopyOfTheLatestBackupOnce(t *testing.T) {
	for name, test := range map[string]struct{ before, backup string }{
		"overwritten copy": {before: "cp 1.db latest.db", backup: "cp 2.db latest.db"},
		"replaced link":    {before: "ln 1.db latest.db", backup: "ln -f 2.db latest.db"},
		"new link":         {before: "true", backup: "ln 2.db latest.db"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			run := func(script string) {
				command := exec.CommandContext(t.Context(), "/bin/sh", "-ec", script)
				command.Dir = dir
				if output, err := command.CombinedOutput(); err != nil {
					t.Fatalf("%s: %v: %s", script, err, output)
				}
			}
			run("printf old >1.db; printf a >log; " + test.before)
			before, err := Store(dir).Files(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			run("printf 12345 >2.db; printf bcde >>log; " + test.backup) // the log has the same size as the backup
			if _, err := Store(dir).Damage(t.Context(), before); err != nil {
				t.Fatal(err)
			}
			for file, want := range map[string]string{"1.db": "old", "log": "abcde", "2.db": "12245", "latest.db": "12245"} {
				if got, err := os.ReadFile(filepath.Join(dir, file)); err != nil || string(got) != want {
					t.Errorf("%s contains %q, %v, want %q", file, got, err, want)
				}
			}
		})
	}
}

func TestDamageFindsTheLatestBackupAmongOtherNewFiles(t *testing.T) {
	const save = "printf 'w01 s000002 new' >latest.db"
	for name, test := range map[string]struct {
		backup string
		intact []string // every other file must be corrupted
	}{
		"rotation with cp":        {"cp latest.db previous.db; " + save, []string{"previous.db", "older.db", "index"}},
		"cp over an older backup": {"cp latest.db older.db; " + save, []string{"older.db", "index"}},
		"cp of two generations":   {"cp older.db oldest.db; cp latest.db older.db; " + save, []string{"oldest.db", "older.db", "index"}},
		"rotation with gzip":      {"gzip <latest.db >previous.gz; " + save, []string{"previous.gz", "older.db", "index"}},
		"a new log":               {save + "; seq 100 >2.log", []string{"older.db", "index"}},
		"encrypted, with a log":   {"seq 100 >latest.db; echo done >2.log", []string{"older.db", "index"}},
		"a rewritten index":       {"printf 'w01 s000002 new' >2.db; echo 2 >index", []string{"latest.db", "older.db", "index"}},
		"the same data again":     {"cp latest.db 2.db", []string{"latest.db", "older.db", "index"}},
	} {
		t.Run(name, func(t *testing.T) {
			store := Store(t.TempDir())
			run := func(script string) map[string]string {
				command := exec.CommandContext(t.Context(), "/bin/sh", "-ec", script)
				command.Dir = string(store)
				if output, err := command.CombinedOutput(); err != nil {
					t.Fatalf("%s: %v: %s", script, err, output)
				}
				contents := map[string]string{}
				for _, path := range glob.In(string(store), "*") {
					data, err := os.ReadFile(path)
					if err != nil {
						t.Fatal(err)
					}
					contents[filepath.Base(path)] = string(data)
				}
				return contents
			}
			run("printf 'w01 s000000 older' >older.db; printf 'w01 s000001 old' >latest.db; echo 1 >index; touch -t 202601010000 *")
			before, err := store.Files(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			saved := run(test.backup)
			if _, err := store.Damage(t.Context(), before); err != nil {
				t.Fatal(err)
			}
			for file, content := range run("true") {
				if got, want := content == saved[file], slices.Contains(test.intact, file); got != want {
					t.Errorf("%s: got intact %t, want %t", file, got, want)
				}
			}
		})
	}
}

func TestDamageSparesEarlierIncrementsThatGrowWhileTheyAreRead(t *testing.T) {
	const increment = "w01 s000001 value\n"
	dir := t.TempDir()
	path := filepath.Join(dir, "1.changes")
	growTo := func(count int) {
		if err := os.WriteFile(path, []byte(strings.Repeat(increment, count)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	growTo(1)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	growTo(2)
	state, err := stateOf(path, info)
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "2.db"), []byte("12345"), 0o600)); err != nil {
		t.Fatal(err)
	}
	growTo(3)
	if damaged, err := Store(dir).Damage(t.Context(), map[string]FileState{path: state}); damaged != 1 || err != nil {
		t.Errorf("got %d corrupted files, %v, want 1", damaged, err)
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != strings.Repeat(increment, 3) {
		t.Errorf("the earlier increments are %q, %v, want them unchanged", got, err)
	}
}

func TestLostFindsOutWhetherThePreviousBackupRemains(t *testing.T) {
	const first, second = "printf 'w01 s000001 old'", "printf 'w01 s000002 new'"
	const opaque = "head -c 5000 /dev/urandom"
	for name, test := range map[string]struct{ previous, newest, want string }{
		"new names":               {first + " >1.db", second + " >2.db", ""},
		"rotation with mv":        {first + " >new.db", "mv new.db old.db; " + second + " >new.db", ""},
		"rotation with gzip":      {first + " >new.db", "gzip new.db; " + second + " >new.db", ""},
		"a growing increment":     {first + " >1.log", second + " >>1.log; " + second + " >2.db", ""},
		"a scratch file":          {first + " >tmp.db; " + opaque + " >1.enc", second + " >tmp.db; " + opaque + " >2.enc", ""},
		"the same name":           {first + " >day.db", second + " >day.db", "day.db"},
		"the same name, and logs": {first + " >day.db; echo ok >1.log", second + " >day.db; echo ok >2.log", "day.db"},
		"encrypted, and logs":     {opaque + " >day.enc; echo ok >1.log", opaque + " >day.enc", "day.enc"},
		"a long log":              {first + " >day.db; seq 99 >log", second + " >day.db; seq 99 >>log", "day.db"},
		"pruned":                  {first + " >1.db", "rm 1.db; " + second + " >2.db", "1.db"},
		"one growing archive":     {first + " >all.tar", second + " >>all.tar", "all.tar"},
	} {
		t.Run(name, func(t *testing.T) {
			store := Store(t.TempDir())
			run := func(script string) {
				command := exec.CommandContext(t.Context(), "/bin/sh", "-ec", script)
				command.Dir = string(store)
				if output, err := command.CombinedOutput(); err != nil {
					t.Fatalf("%s: %v: %s", script, err, output)
				}
			}
			run(test.previous)
			files, err := store.Files(t.Context())
			run(test.newest)
			_, damageErr := store.Damage(t.Context(), files)
			lost, lostErr := store.Lost(t.Context(), nil, files)
			if err := errors.Join(err, damageErr, lostErr); err != nil || lost != test.want {
				t.Errorf("got %q, %v, want %q", lost, err, test.want)
			}
		})
	}
}

func TestRunTruncatedDetectsABackupThatEscapesTheLimit(t *testing.T) {
	script := shellScript(t, "mv saved-by-a-server store/new")
	store := filepath.Join(script.Dir, "store")
	err := errors.Join(os.Mkdir(store, 0o700), os.WriteFile(filepath.Join(script.Dir, "saved-by-a-server"), make([]byte, 100_000), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := script.RunTruncated(t.Context(), Store(store)); !errors.Is(err, ErrNotTruncated) {
		t.Errorf("got %v, want %v", err, ErrNotTruncated)
	}
}
