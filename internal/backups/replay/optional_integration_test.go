//go:build integration

package replay

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestOptionalBackup(t *testing.T) {
	t.Parallel()
	early := soleVoter().put("a")
	l := early.put("b", "c")
	old := backupOf(t, early)
	latest := backupOf(t, l)
	corrupt := filepath.Join(t.TempDir(), "corrupt.db")
	check(t, os.WriteFile(corrupt, []byte("corrupt"), 0o600))
	damaged := withDatabase(t, stopped(t, 1, l, l.last()), latest)
	check(t, os.WriteFile(databaseIn(damaged), []byte("corrupt"), 0o600))
	archive := filepath.Join(t.TempDir(), "member.tar.gz")
	check(t, exec.CommandContext(t.Context(), "tar", "-czf", archive, "-C", damaged, "member").Run())
	for name, c := range map[string]struct {
		paths           []string
		complete, fails bool
	}{
		"a corrupt backup":    {paths: []string{corrupt, damaged}, complete: true},
		"a wiped member":      {paths: []string{t.TempDir(), archive}, complete: true},
		"a repeated archive":  {paths: []string{archive, archive}, complete: true},
		"only a database":     {paths: []string{old, withDatabase(t, t.TempDir(), latest)}},
		"only a backup":       {paths: []string{latest, t.TempDir()}},
		"a newer backup":      {paths: []string{latest, stopped(t, 1, early, early.last())}},
		"a different history": {paths: []string{latest, stopped(t, 1, soleVoter().put("x"), early.last())}, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := Options{OptionalBackup: true, IncludeUncommitted: true}
			result, err := replayed(t, o, c.paths...)
			if (err != nil) != c.fails || result.Complete != c.complete || c.fails && len(result.Remedies) != 2 {
				t.Fatalf("got %+v and %v", result, err)
			}
			for _, remedy := range result.Remedies {
				follow(t, o, remedy)
			}
			if !c.fails && keysIn(t, result.File) != "a b c" {
				t.Errorf("got the keys %q", keysIn(t, result.File))
			}
		})
	}
}
