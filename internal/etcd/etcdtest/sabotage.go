package etcdtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// SabotageRestore fills dir with an etcd build whose restore replaces a text in the restored database with one of the same length. The real
// binaries must be in the subdirectory "real".
func SabotageRestore(t testing.TB, dir, text, replacement string) {
	t.Helper()
	script := fmt.Sprintf(`#!/bin/sh
'%s/real/etcdutl' "$@" || exit
for argument; do
  [ "$previous" = --data-dir ] && data=$argument
  case $argument in --data-dir=*) data=${argument#*=} ;; esac
  previous=$argument
done
[ -z "$data" ] || /usr/bin/perl -pi -e 's/%s/%s/g' "$data/member/snap/db"
`, dir, text, replacement)
	err := errors.Join(
		subprocess.WriteProgram(filepath.Join(dir, "etcdutl"), []byte(script), 0o700),
		os.Symlink(filepath.Join(dir, "real", "etcd"), filepath.Join(dir, "etcd")),
		os.Symlink(filepath.Join(dir, "real", "etcdctl"), filepath.Join(dir, "etcdctl")),
	)
	if err != nil {
		t.Fatal(err)
	}
}
