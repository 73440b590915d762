// Package e2e checks that etcd-drill detects problems: it sabotages real drills, runs the binary as a user would, and looks for leaked
// resources. The package contains only tests.
package e2e

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/specpreview"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// suite is the state that all specs of a process share. It is set before the first spec and is read-only afterwards.
var suite struct {
	program string // path of the etcd-drill binary under test
	runtime host.Chosen
	temp    string // this process's temporary directory
	etcd    string // from ETCD_DRILL_ETCD; empty for the default
	preview Report // all specs, whether or not they are selected
}

// specTimeout aborts a hanging spec. On an idle machine, the slowest spec takes about a third of this time.
const specTimeout = 15 * time.Minute

const envEtcd = "ETCD_DRILL_ETCD"

const suiteName = "e2e"

// TestMain runs the suite, lists its specs, or acts as the broken etcdutl if the wrapper script from brokenBuild started the test binary.
func TestMain(m *testing.M) {
	RegisterFailHandler(Fail) // the preview needs it too, because some containers make assertions
	switch defect := os.Getenv(envDefect); {
	case defect != "":
		exitOnError(brokenEtcdutl(defect, os.Args[1:]), brokenEtcdutlExitCode)
	case slices.Equal(os.Args[1:], []string{specpreview.Arg}):
		exitOnError(specpreview.Serve(suiteName, os.Stdin, os.Stdout), 1)
	default:
		etcdtest.ClearCIEnvironment()
		os.Exit(m.Run())
	}
}

func exitOnError(err error, code int) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(code)
	}
}

func TestE2E(t *testing.T) {
	config, _ := GinkgoConfiguration()
	if testing.Short() {
		config.LabelFilter = cmp.Or(config.LabelFilter, "smoke")
	}
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if suite.preview, err = specpreview.List(t.Context(), binary, config); err != nil {
		t.Fatal(err)
	}
	skip, err := otherShares(suite.preview, os.Getenv(envShare))
	if err != nil {
		t.Fatal(err)
	}
	config.SkipStrings = append(config.SkipStrings, skip...)
	RunSpecs(t, suiteName, config, AroundNode(func(ctx context.Context, body func(context.Context)) {
		ctx, cancel := context.WithTimeout(ctx, specTimeout)
		defer cancel()
		body(ctx)
	}))
}

// Build the binary once and choose one runtime for all specs. If a requested container engine is unreachable, the suite fails, because a
// skipped suite would look like a passing one.
var _ = SynchronizedBeforeSuite(func() []byte {
	const path = "github.com/etcd-drill/etcd-drill/cmd/etcd-drill"
	static := []string{"CGO_ENABLED=0"} // a static binary also runs in an empty image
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
	Expect(os.Setenv(envEtcd, suite.etcd)).To(Succeed()) // child processes run in other directories

	suite.runtime, err = openRuntime(ctx, host.Choice(os.Getenv("ETCD_DRILL_RUNTIME")))
	Expect(err).NotTo(HaveOccurred())
	DeferCleanup(suite.runtime.Close)
	_, err = suite.runtime.Prepare(ctx, "") // building etcd must not count against the first spec
	Expect(err).NotTo(HaveOccurred())
})

// Remove each spec's files after its other cleanups. Together, the long specs write tens of gigabytes.
var _ = BeforeEach(OncePerOrdered, func() {
	DeferCleanup(func() {
		for _, entry := range must(os.ReadDir(suite.temp)) {
			_ = os.RemoveAll(filepath.Join(suite.temp, entry.Name())) // the suite's cleanup tries again, and reports the error
		}
	})
})

func openRuntime(ctx context.Context, choice host.Choice) (host.Chosen, error) {
	return host.Open(ctx, host.Config{
		Choice: choice, Etcd: etcdOn(choice), Linked: linked(), CacheDir: must(userdir.Cache()),
		Progress: func(line string) { GinkgoWriter.Println(line) },
	})
}

// linked returns the etcd that is embedded in the binary under test.
func linked() release.Linked { return release.Linked{Version: release.Default, Program: suite.program} }

// installEmbeddedEtcd installs the embedded etcd's binaries into a new directory and returns its path.
func installEmbeddedEtcd() string {
	GinkgoHelper()
	dir := tempPath("etcd")
	Expect(linked().Install(dir)).To(Succeed())
	return dir
}

// etcdOn returns the suite's etcd for this runtime. The process runtime cannot run an image and uses the default instead.
func etcdOn(choice host.Choice) string {
	if choice == host.Process && !release.IsFolder(suite.etcd) && !release.IsVersion(suite.etcd) {
		return ""
	}
	return suite.etcd
}

// requireEngine skips the spec if the suite runs without a container engine.
func requireEngine() {
	GinkgoHelper()
	if suite.runtime.Name() != string(host.Docker) {
		Skip("needs a container engine: " + cmp.Or(suite.runtime.Why, "ETCD_DRILL_RUNTIME selects a different runtime"))
	}
}

// worker returns the binary under test as a worker process.
func worker() offline.Worker {
	return offline.Worker{Path: suite.program, Args: []string{"__worker"}}
}

// tempPath returns a new path that does not exist yet. It is removed when the spec or its ordered container ends.
func tempPath(name string) string {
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
