package compat_test

import (
	"os/exec"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/etcdtest"
)

func TestReleasedProgramsCompile(t *testing.T) {
	etcdtest.SkipIfShort(t)
	if out, err := exec.CommandContext(t.Context(), "go", "vet", "./testdata/first", "./testdata/800cdebb/ginkgo").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
