//go:build e2e

// Package e2e checks that etcd-drill detects problems: it sabotages real drills, runs the binary as a user would, and looks for leaked
// resources. The package contains only tests.
//
// A spec without one of these labels runs in CI:
//
//	nightly      a fixed variant of a spec that CI runs
//	kubernetes   needs a kube-apiserver
//
// The files *_soak_test.go have the searches and the exhaustive sweeps, with the label soak. Those that inject defects into etcd also have
// the label defects. A seeded spec in another file has the label soak too, so that make soak runs it with more seeds.
//
// The labels command:NAME and condition:NAME let coverage_test.go check that CI runs every command and every condition of diagnose.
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
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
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

// envProgram is the path of an etcd-drill binary to test. If it is not set, the suite builds one.
const envProgram = "ETCD_DRILL_PROGRAM"

const suiteName = "e2e"

// inCI is the label filter for the specs that CI runs. It is the default.
const inCI = "!nightly && !kubernetes"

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
	if config.LabelFilter == "" && len(config.FocusStrings) == 0 && len(config.FocusFiles) == 0 {
		config.LabelFilter = inCI
	}
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if suite.preview, err = specpreview.List(t.Context(), binary, config); err != nil {
		t.Fatal(err)
	}
	RunSpecs(t, suiteName, config, AroundNode(func(ctx context.Context, body func(context.Context)) {
		ctx, cancel := context.WithTimeout(ctx, specTimeout)
		defer cancel()
		body(ctx)
	}))
}

// Provide the binary once and choose one runtime for all specs. If a requested container engine is unreachable, the suite fails, because a
// skipped suite would look like a passing one.
var _ = SynchronizedBeforeSuite(func() []byte {
	return []byte(provideProgram())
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

// provideProgram returns the path of the binary under test. It is alone in its directory, which some specs put in $PATH.
func provideProgram() string {
	GinkgoHelper()
	if given := os.Getenv(envProgram); given != "" {
		program := filepath.Join(GinkgoT().TempDir(), "etcd-drill")
		Expect(os.WriteFile(program, must(os.ReadFile(given)), 0o755)).To(Succeed())
		return program
	}
	DeferCleanup(gexec.CleanupBuildArtifacts)
	static := []string{"CGO_ENABLED=0"} // a static binary also runs in an empty image
	return must(gexec.BuildWithEnvironment("github.com/etcd-drill/etcd-drill/cmd/etcd-drill", static, "-trimpath", "-ldflags=-s -w"))
}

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

// requireEngine ends the spec if the suite runs without a container engine.
func requireEngine() {
	GinkgoHelper()
	if suite.runtime.Name() != string(host.Docker) {
		needs.Missing(GinkgoT(), "a container engine: "+cmp.Or(suite.runtime.Why, "ETCD_DRILL_RUNTIME selects a different runtime"))
	}
}

// require ends the spec if err says why the machine lacks what the spec needs.
func require(what string, err error) {
	GinkgoHelper()
	if err != nil {
		needs.Missing(GinkgoT(), what+": "+err.Error())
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
