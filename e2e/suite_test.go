// Package e2e asks whether a drill would notice if something were wrong: it sabotages real drills, runs the program as a
// user does, and looks for what is left behind. It has no code but its tests.
package e2e

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// suite is what all specs of a process share. It is set before the first of them and only read afterwards.
var suite struct {
	program string // the etcd-drill that was built for this run
	runtime host.Chosen
	temp    string // of this process
	etcd    string // that ETCD_DRILL_ETCD names; empty for the default
}

// limit ends a spec that hangs. On an idle machine the slowest takes a tenth of it.
const limit = 15 * time.Minute

const envEtcd = "ETCD_DRILL_ETCD"

func TestE2E(t *testing.T) {
	RegisterFailHandler(Fail)
	skip, err := otherShares(PreviewSpecs("e2e"), os.Getenv(envShare))
	if err != nil {
		t.Fatal(err)
	}
	config, _ := GinkgoConfiguration()
	config.SkipStrings = append(config.SkipStrings, skip...)
	RunSpecs(t, "e2e", config, AroundNode(func(ctx context.Context, body func(context.Context)) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		body(ctx)
	}))
}

// The program is built once, and one runtime chosen for all specs. Where an engine is asked for by name and none answers,
// the suite fails here: one that skipped itself would look like one that has passed.
var _ = SynchronizedBeforeSuite(func() []byte {
	const path = "github.com/etcd-drill/etcd-drill/cmd/etcd-drill"
	static := []string{"CGO_ENABLED=0"} // so that it can be an image, too
	program, err := gexec.BuildWithEnvironment(path, static, "-trimpath", "-ldflags=-s -w")
	DeferCleanup(gexec.CleanupBuildArtifacts)
	Expect(err).NotTo(HaveOccurred())
	return []byte(program)
}, func(ctx SpecContext, program []byte) {
	suite.program = string(program)
	temp, err := os.MkdirTemp("", "etcd-drill-e2e-")
	DeferCleanup(os.RemoveAll, temp)
	Expect(err).NotTo(HaveOccurred())
	suite.temp = temp
	suite.etcd, _, err = release.Parse(os.Getenv(envEtcd), "..")
	Expect(err).NotTo(HaveOccurred())
	Expect(os.Setenv(envEtcd, suite.etcd)).To(Succeed()) // for programs, which run in other folders

	suite.runtime, err = openRuntime(ctx, host.Choice(os.Getenv("ETCD_DRILL_RUNTIME")))
	Expect(err).NotTo(HaveOccurred())
	DeferCleanup(suite.runtime.Close)
	_, err = suite.runtime.Prepare(ctx, "") // building etcd must not count against the first spec
	Expect(err).NotTo(HaveOccurred())
})

func openRuntime(ctx context.Context, choice host.Choice) (host.Chosen, error) {
	return host.Open(ctx, host.Config{
		Choice: choice, Etcd: etcdOn(choice), Linked: linked(), CacheDir: must(userdir.Cache()),
		Progress: func(line string) { GinkgoWriter.Println(line) },
	})
}

// linked is the etcd in the program that was built.
func linked() release.Linked { return release.Linked{Version: release.Default, Program: suite.program} }

// linkedFolder is a folder with the programs of that etcd.
func linkedFolder() string {
	GinkgoHelper()
	folder := newFolder("etcd")
	Expect(linked().Install(folder)).To(Succeed())
	return folder
}

// etcdOn is the suite's etcd on this runtime. An image cannot run as plain processes, where the default takes its place.
func etcdOn(choice host.Choice) string {
	if choice == host.Process && !release.IsFolder(suite.etcd) && !release.IsVersion(suite.etcd) {
		return ""
	}
	return suite.etcd
}

// onEngine skips the spec, with the reason, where the suite runs without an engine.
func onEngine() {
	GinkgoHelper()
	if suite.runtime.Name() != string(host.Docker) {
		Skip("needs a container engine: " + cmp.Or(suite.runtime.Why, "ETCD_DRILL_RUNTIME asks for none"))
	}
}

// worker is the program that was built, started as it starts itself.
func worker() offline.Worker {
	return offline.Worker{Path: suite.program, Args: []string{"__worker"}}
}

// newFolder returns a path for a folder of this process that does not exist yet; it goes with the suite.
func newFolder(name string) string {
	GinkgoHelper()
	parent, err := os.MkdirTemp(suite.temp, "")
	Expect(err).NotTo(HaveOccurred())
	return filepath.Join(parent, name)
}

// must returns the value, and fails the spec if there is an error.
func must[T any](value T, err error) T {
	GinkgoHelper()
	Expect(err).NotTo(HaveOccurred())
	return value
}
