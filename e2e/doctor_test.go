//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/ops/doctor"
)

var _ = Describe("doctor", func() {
	It("accepts the suite's runtime, and leaves nothing behind", Label("command:doctor"), func(ctx SpecContext) {
		u := newUser()
		found := u.runDoctor(ctx, 0)
		Expect(found.CanRun).To(BeTrue())
		Expect(found.Runtime).To(Equal(suite.runtime.Name()))
		wantEngine := doctor.Unknown
		if u.choice == host.Docker {
			wantEngine = doctor.Yes
		}
		Expect(found.Findings).To(ContainElement(And(HaveField("What", "container engine"), HaveField("State", wantEngine))))
		for _, f := range found.Findings {
			Expect([]string{f.What, f.Detail, f.Impact}).To(HaveEach(Not(BeEmpty())))
			Expect(f.Fatal).To(BeFalse(), f.What)
		}
		for _, entry := range must(os.ReadDir(u.home)) {
			Expect(entry.Name()).To(Equal(filepath.Base(u.state)), "only the state directory may be created")
		}
		Expect(filepath.Glob(filepath.Join(u.state, "*.jsonl"))).To(BeEmpty())
	})

	It("falls back to local processes if no container engine responds, and suggests a remedy", func(ctx SpecContext) {
		u := newUser()
		u.choice = host.Auto
		u.env = []string{"DOCKER_HOST=unix:///nobody.sock"}
		found := u.runDoctor(ctx, 0)
		Expect(found.Runtime).To(Equal("process"))
		Expect(found.Findings).To(ContainElement(And(
			HaveField("What", "container engine"), HaveField("State", doctor.No), HaveField("Fatal", false),
			HaveField("Detail", ContainSubstring("unix:///nobody.sock")), HaveField("Remedy", ContainSubstring("DOCKER_HOST")))))

		u.choice = host.Docker
		found = u.runDoctor(ctx, 2)
		Expect(found.CanRun).To(BeFalse())
		Expect(found.Findings).To(ContainElement(And(HaveField("What", "container engine"), HaveField("Fatal", true))))
	})

	It("fails if the requested etcd is neither installed nor buildable", func(ctx SpecContext) {
		u := processUser()
		u.env = []string{"PATH=/nowhere", "ETCD_DRILL_CACHE_DIR=" + filepath.Join(u.home, "cache"), envEtcd + "=3.6"}
		found := u.runDoctor(ctx, 2)
		Expect(found.Findings).To(ContainElement(And(HaveField("What", HavePrefix("etcd ")), HaveField("State", doctor.No),
			HaveField("Fatal", true), HaveField("Remedy", ContainSubstring("Go 1.27")))))
	})
})

// runDoctor runs the doctor command, checks its exit code, and returns its diagnosis.
func (u user) runDoctor(ctx SpecContext, code int) doctor.Diagnosis {
	GinkgoHelper()
	p := u.call("doctor", "-w", "json")
	p.expectExit(ctx, code)
	var found doctor.Diagnosis
	Expect(json.Unmarshal(p.Out.Contents(), &found)).To(Succeed())
	Expect(p.processes()).To(BeEmpty())
	return found
}
