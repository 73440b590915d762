//go:build integration && nightly

package drilltest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/backuptool"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// wrapper runs an embedded tool. It first runs the file "defect" next to its working directory, if there is one.
const wrapper = `#!/usr/bin/env bash
real() { (exec -a %[1]s %[2]q "$@"); }
for arg; do [[ $previous == --data-dir ]] && data=$arg; previous=$arg; done
[[ -f ../defect ]] && . ../defect
exec -a %[1]s %[2]q "$@"
`

// startWrapped starts one member whose tools are wrappers.
func startWrapped(t *testing.T) *drilltest.Cluster {
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	g := gomega.NewWithT(t)
	program, err := os.Executable()
	g.Expect(err).To(gomega.Succeed())
	spec := drill.DefaultSpec()
	spec.Members = 1
	spec.Etcd = t.TempDir()
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		g.Expect(subprocess.WriteProgram(filepath.Join(spec.Etcd, name), fmt.Appendf(nil, wrapper, name, program), 0o700)).To(gomega.Succeed())
	}
	return drilltest.Start(t, spec)
}

// runnerWith returns a runner whose tools have the defect.
func runnerWith(t *testing.T, m *harness.Member, defect string) backuptool.Runner {
	program, err := os.Executable()
	gomega.NewWithT(t).Expect(err).To(gomega.Succeed())
	r := backuptool.Runner{Member: m, TempDir: t.TempDir(), DiskServer: program, RunID: harness.NewRunID()}
	gomega.NewWithT(t).Expect(os.WriteFile(filepath.Join(r.TempDir, "defect"), []byte(defect), 0o600)).To(gomega.Succeed())
	return r
}

func TestEachTrialFailsOnlyForABrokenTool(t *testing.T) {
	if err := faultydisk.Unable(); err != nil {
		needs.Missing(t, "FUSE")
	}
	etcd := startWrapped(t)
	putAndCompact(t, etcd, "large", strings.Repeat("x", 300<<10), false)
	source := etcd.Backup()
	m := etcd.Member("m1")
	for _, name := range backuptool.TrialNames() {
		for _, defect := range append([]string{""}, defects()[name]...) {
			got, err := runnerWith(t, m, defect).Try(t.Context(), name, harness.Prepared{Version: "3.7.0"}, source)
			if isBroken := defect != ""; err != nil || verify.TrialFails(got) != isBroken || got.Kept == isBroken {
				t.Errorf("%s with the defect %q: got %+v and the error %v", name, defect, got, err)
			}
		}
	}
}

func TestTheHashCheckIsTestedOncePerBuild(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd := startWrapped(t)
	source := etcd.Backup()
	m := etcd.Member("m1")
	lax := runnerWith(t, m, `set -- "$@" --skip-hash-check`)
	accepted := evidence.RestoreAttempt{Accepted: true}
	g.Expect(backuptool.HashChecksOf(t.Context()).Get(t.Context(), lax, "etcdutl", source)).
		To(gomega.Equal(evidence.HashCheck{Command: "etcdutl snapshot restore", Intact: accepted, Changed: accepted, Missing: accepted}))

	ctx := backuptool.ShareHashChecks(t.Context())
	for _, r := range []backuptool.Runner{runnerWith(t, m, ""), lax} { // the second does not run
		got, err := backuptool.HashChecksOf(ctx).Get(ctx, r, "etcdutl", source)
		g.Expect(got.Intact, err).To(gomega.Equal(accepted))
		g.Expect(got.Changed.Refusal).To(gomega.ContainSubstring("expected sha256"))
		g.Expect(got.Missing.Refusal).To(gomega.ContainSubstring("missing hash"))
	}
}
