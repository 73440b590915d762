package main

import (
	"testing"
)

// Shells do not expand the ~ in --data-dir=~/etcd-new.
func TestExpandHome(t *testing.T) {
	t.Parallel()
	proc := &process{env: []string{"HOME=/home/me"}}
	for arg, want := range map[string]string{
		"--data-dir=~/new":              "--data-dir=/home/me/new",
		"--etcd=~/old,~/new":            "--etcd=/home/me/old,/home/me/new",
		"--runbook=~/restore.sh ~/a.db": "--runbook=/home/me/restore.sh /home/me/a.db",
		"--canary=~/time":               "--canary=~/time", // a key
		"~/a.db":                        "~/a.db",          // a literal file name, or the shell would have expanded it
	} {
		if got := expandHome(proc, []string{arg}); got[0] != want {
			t.Errorf("%s: got %q, want %q", arg, got, want)
		}
	}
}
