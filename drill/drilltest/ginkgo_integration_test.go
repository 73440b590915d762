//go:build integration

package drilltest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	"github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
)

// suiteEnv is set for a copy of the test binary that runs a user's suite.
const suiteEnv = "DRILLTEST_USER_SUITE"

// quiet overrides the -v with which startUserSuite runs a suite.
const quiet = "-ginkgo.v=false"

// runUserSuite has the specs that the tests in this file run in a child process. The comments mark the lines at which specs must fail.
func runUserSuite(t *testing.T) {
	spec := drill.DefaultSpec()
	spec.Members = 1
	spec.Keys = 50
	spec.Workers = 2
	ginkgo.Describe("a cluster from BeforeEach", func() {
		var etcd *drilltest.Cluster
		ginkgo.BeforeEach(func(ctx ginkgo.SpecContext) {
			derived, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			etcd = drilltest.Start(drilltest.WithContext(derived, ginkgo.GinkgoTB()), spec) // fails in cleanup
		})
		ginkgo.It("passes", func() {
			etcd.Restore(etcd.Backup())
			gomega.Expect(matchers.HaveIntactKeyspace().Match(etcd)).Error().To(gomega.HaveOccurred(), "there are no keys")
			client := value(clientv3.New(etcd.Config()))
			value(client.Put(context.Background(), "key", "value"))
			gomega.Expect(client.Close()).To(gomega.Succeed())
			etcd.Restore(etcd.Backup())
			gomega.Expect(etcd).To(gomega.And(matchers.HaveIntactKeyspace(), matchers.HaveFreshClusterID()))
			gomega.Expect(etcd.Member("m1").ID()).NotTo(gomega.Equal(etcd.Report().Identity.OldMembers["m1"]))
		})
		ginkgo.It("fails in a step", func() {
			etcd.Do("kill: all")
			etcd.Do("expect: writes") // fails in a step
		})
		ginkgo.It("fails in cleanup", func() {
			etcd.StartWorkload()
			etcd.Do("wipe: all")
		})
		ginkgo.It("fails between steps", func() {
			etcd.StartWorkload()
			etcd.Do("writes: 1")
			ginkgo.Fail("for its own reason")
		})
		ginkgo.It("is skipped before its restore", func() {
			etcd.StartWorkload()
			etcd.Do("wipe: all")
			ginkgo.Skip("only at night")
		})
		ginkgo.It("waits without a context", func() {
			etcd.StartWorkload()
			etcd.Do("wait: 1h")
		})
	})
	ginkgo.It("waits with a context", func(ctx ginkgo.SpecContext) {
		etcd := drilltest.Start(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), spec)
		etcd.StartWorkload()
		etcd.Do("wait: 1h")
	}, ginkgo.GracePeriod(time.Hour))
	ginkgo.It("runs without a context", func() { drilltest.Run(ginkgo.GinkgoTB(), drill.DefaultSpec()) })
	ginkgo.Describe("an ordered container", ginkgo.Ordered, func() {
		var etcd *drilltest.Cluster
		ginkgo.BeforeAll(func() {
			etcd = drilltest.Start(ginkgo.GinkgoTB(), spec)
			etcd.StartWorkload()
		})
		ginkgo.It("loses its data", func() { etcd.Do("wipe: all") })
		ginkgo.It("skips its last spec", func() { ginkgo.Skip("only at night") })
	})
	describeSharedClusters(spec)
	describeRecoveryFunctions()
	gomega.RegisterFailHandler(ginkgo.Fail)
	ginkgo.RunSpecs(t, "user")
}

// userSuite is a running child process with one spec of runUserSuite.
type userSuite struct {
	*gexec.Session
	g                   *gomega.WithT
	temp, state, output string
}

// startUserSuite starts the spec whose name ends with focus.
func startUserSuite(t *testing.T, focus string, args ...string) userSuite {
	t.Helper()
	s := userSuite{g: gomega.NewWithT(t), temp: t.TempDir(), state: t.TempDir(), output: t.TempDir()}
	s.g.SetDefaultEventuallyTimeout(5 * time.Minute)
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{
		"-test.run=^TestUserSuite$", "-test.outputdir=" + s.output,
		"-ginkgo.v", "-ginkgo.no-color", "-ginkgo.focus=" + focus + "$", "-ginkgo.json-report=" + filepath.Join(s.output, "report.json"),
	}, args...)...)
	cmd.Env = append(os.Environ(), suiteEnv+"=1", "TMPDIR="+s.temp, "ETCD_DRILL_STATE_DIR="+s.state, "ETCD_DRILL_RUNTIME=process")
	s.Session = value(gexec.Start(cmd, nil, nil))
	t.Cleanup(func() {
		if <-s.Exited; t.Failed() {
			t.Logf("the output of %q:\n%s%s", focus, s.Out.Contents(), s.Err.Contents())
		}
	})
	return s
}

// end waits for the exit code, requires that no run is left open, and returns the output.
func (s userSuite) end(code int) string {
	s.g.THelper()
	s.g.Eventually(s.Session).Should(gexec.Exit(code))
	s.g.Expect(filepath.Glob(filepath.Join(s.state, "*.jsonl"))).To(gomega.BeEmpty(), "the run's record lasts until its members are removed")
	return string(s.Out.Contents())
}

// failure returns the failure of the spec that has run.
func (s userSuite) failure() (failure types.Failure) {
	var suites []types.Report
	s.g.Expect(json.Unmarshal(value(os.ReadFile(filepath.Join(s.output, "report.json"))), &suites)).To(gomega.Succeed())
	return suites[0].SpecReports.WithState(types.SpecStateFailureStates)[0].Failure
}

// TestUserSuite checks that a spec's seed follows the suite's. It is also the entry point of the child processes.
func TestUserSuite(t *testing.T) {
	if os.Getenv(suiteEnv) != "" {
		runUserSuite(t)
		return
	}
	seedOf := func(suiteSeed int) string {
		s := startUserSuite(t, "waits with a context", fmt.Sprint("-ginkgo.seed=", suiteSeed))
		s.g.Eventually(s.Out).Should(gbytes.Say(`runtime process, seed \d+\n`))
		s.Interrupt()
		return regexp.MustCompile(`process, seed \d+`).FindString(s.end(1))
	}
	if first, again, other := seedOf(1), seedOf(1), seedOf(2); first != again || first == other {
		t.Errorf("got %q and %q for the same --seed, and %q for a different one", first, again, other)
	}
}

func TestAPassedSpecShowsItsStepsAndLeavesOnlyArtifacts(t *testing.T) {
	for args, reports := range map[string]int{"-test.artifacts=false": 0, "-test.artifacts": 1} {
		s := startUserSuite(t, "passes", args)
		s.g.Expect(s.end(0)).To(gomega.MatchRegexp(`(?s)starting 1 member.*step 1, backup.*step 2, restore`))
		s.g.Expect(os.ReadDir(s.temp)).To(gomega.BeEmpty())
		s.g.Expect(filepath.Glob(s.output + "/_artifacts/a-cluster-from-BeforeEach-passes/*/report.html")).To(gomega.HaveLen(reports))
	}
}

func TestAFailedSpecPointsAtItsLineAndKeepsItsReport(t *testing.T) {
	source := strings.Split(string(value(os.ReadFile("ginkgo_integration_test.go"))), "\n")
	for focus, want := range map[string]string{"fails in a step": "expect: writes", "fails in cleanup": "Add a restore step"} {
		s := startUserSuite(t, focus, quiet)
		output := s.end(1)
		failure := s.failure()
		s.g.Expect(strings.Count(output, "Next: ")).To(gomega.Equal(1))
		s.g.Expect(strings.Count(output, "Report: ")).To(gomega.Equal(1))
		s.g.Expect(output).NotTo(gomega.ContainSubstring("starting 1 member"))
		s.g.Expect(failure.Location.FileName).To(gomega.HaveSuffix("ginkgo_integration_test.go"))
		s.g.Expect(source[failure.Location.LineNumber-1]).To(gomega.HaveSuffix("// " + focus))
		s.g.Expect(strings.Join(strings.Fields(failure.Message), " ")).To(gomega.ContainSubstring(want))
		_, path, _ := strings.Cut(failure.Message, "Report: ")
		s.g.Expect(strings.TrimSpace(path)).To(gomega.BeARegularFile())
		s.g.Expect(os.ReadFile(filepath.Join(filepath.Dir(path), "progress.log"))).To(gomega.ContainSubstring("starting 1 member"))
	}
}

func TestASkipExcusesOnlyItsOwnSpec(t *testing.T) {
	startUserSuite(t, "is skipped before its restore").end(0)
	s := startUserSuite(t, "an ordered container.*")
	s.g.Expect(s.end(1)).NotTo(gomega.ContainSubstring("ABORTED"))
	s.g.Expect(s.failure().Message).To(gomega.ContainSubstring("the final verification: NO VERDICT"))
	s.g.Expect(s.failure().Location.FileName).To(gomega.HaveSuffix("ginkgo_integration_test.go"))
}
