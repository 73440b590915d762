package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCheckLocalUsageErrors(t *testing.T) {
	t.Parallel()
	backup := filepath.Join(t.TempDir(), "backup.db")
	if err := os.WriteFile(backup, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, args := range map[string][]string{
		"a backup without a comparison":  {backup, "--local"},
		"a comparison without a backup":  {"--local", "--restored", "local"},
		"--manifest-dir without --local": {backup, "--manifest-dir", "none"},
		"a missing manifest directory":   {"--local", "--manifest-dir", backup + ".d"},
		"no client URL":                  {"--local", "--manifest-dir", "none"},
	} {
		root := newRoot(newProcess(t, "ETCD_NAME=m1"))
		root.SetArgs(append([]string{"check"}, args...))
		if err := root.Execute(); !errors.As(err, new(usageError)) {
			t.Errorf("%s: got %v, want a usage error", name, err)
		}
	}
}
