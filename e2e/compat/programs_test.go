package compat_test

import (
	"os/exec"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/etcdtest"
)

func TestReleasedProgramsCompile(t *testing.T) {
	etcdtest.SkipIfShort(t)
	vet := exec.CommandContext(t.Context(), "go", "vet",
		"./testdata/first", "./testdata/800cdebb/ginkgo", "./testdata/8ab39fbd/own-recovery")
	if out, err := vet.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
