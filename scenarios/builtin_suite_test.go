package scenarios_test

import (
	"cmp"
	"io/fs"
	"os"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/deploy"
	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/etcd/assertions"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// Each file that "etcd-drill rehearse --scenario builtin" runs is also a spec.
var _ = Describe("the built-in suite", Label("builtin"), func() {
	const everyCommit = "growth.yaml" // CI runs the other files nightly
	names := must(fs.Glob(builtin.Files(), "*"))
	var files []TableEntry
	for _, name := range names {
		labels := Label("etcd")
		if name != everyCommit {
			labels = append(labels, "nightly")
		}
		files = append(files, Entry(name, labels, name))
	}

	DescribeTable("passes", func(ctx SpecContext, name string) {
		s := builtinSpec(name)
		if err := spec.Needs(spec.Spec{Request: spec.Request(s)})(must(suite.runtime.Abilities(ctx))); err != nil {
			needs.Missing(GinkgoT(), "a different runtime: "+err.Error())
		}
		config := runtimeConfig(suite.suiteConfig)
		config.Assertions = cmp.Or(os.Getenv(assertions.Variable), "all")
		runtime := must(host.Open(ctx, config))
		DeferCleanup(runtime.Close)
		opts := options()
		opts.Runtime = runtime

		result := must(drill.Rehearse(ctx, s, opts))

		if links := knownBugsIn(deploy.KnownFindings(), s, result); links != nil {
			Skip("known bug in etcd: " + strings.Join(links, ", "))
		}
		Expect(result.Verdict).To(BeIntact())
		Expect(result.Result()).To(Equal(report.Passed))
		expectDescribedState(name, artifacts.Folder(result.Folder))
	}, files)

	It("has only settings that these specs apply, and a file for every commit", func() {
		Expect(names).To(ContainElement(everyCommit))
		for _, name := range names {
			Expect(builtinSpec(name).Check()).To(Succeed())
		}
	})

	It("attributes a failure to a known bug only if all its findings are known", func() {
		s := drill.DefaultSpec()
		s.Scenario = "steps: [pause: leader]"
		const link = "https://example.com/bug"
		entries := []byte(`[{kind: lease-early, flags: {members: 3, fault: pause}, from: 3.7.4, reason: A bug., link: "` + link + `"}]`)
		failedWith := func(findings ...drill.Finding) (result drill.Report) {
			result.Folder = GinkgoT().TempDir()
			result.Runtime.EtcdVersion = "3.7.5"
			result.Verdict = drill.Verdict{Outcome: drill.Damaged, Findings: findings, FindingCount: len(findings)}
			return result
		}
		known := drill.Finding{Kind: "lease-early", Outcome: drill.Damaged}
		unknown := drill.Finding{Kind: drill.Missing, Outcome: drill.Damaged}
		Expect(knownBugsIn(entries, s, failedWith(known))).To(ConsistOf(link))
		Expect(knownBugsIn(entries, s, failedWith(known, unknown))).To(BeNil())
	})
})

// expectDescribedState checks in the members' logs that a file has brought them into the state that it describes.
func expectDescribedState(name string, run artifacts.Folder) {
	GinkgoHelper()
	if suite.Etcd != "" {
		return // a different build may word its log differently
	}
	logOf := func(member string) string { return string(must(os.ReadFile(run.EtcdLog(member)))) }
	switch name {
	case "wal.yaml":
		for _, member := range []string{"m1", "m2", "m3"} {
			Expect(logOf(member)).To(And(ContainSubstring("created a new WAL segment"), MatchRegexp(`"purged".*\.wal"`)), member)
		}
	case "raft-snapshot.yaml":
		Expect(logOf("m3")).To(ContainSubstring("applied snapshot"))
	}
}

// builtinSpec returns the spec of a file in the built-in suite. In Go, the settings of a scenario file are fields of the spec.
func builtinSpec(name string) drill.Spec {
	GinkgoHelper()
	s := drill.DefaultSpec()
	s.Seed = seed()
	s.ScenarioFile = name
	s.Scenario = string(must(fs.ReadFile(builtin.Files(), name)))
	numbers := map[string]*int{"members": &s.Members, "keys": &s.Keys, "workers": &s.Workers, "value-size": &s.ValueBytes}
	switches := map[string]*bool{"tls": &s.TLS, "auth": &s.Auth, "separate-wal": &s.SeparateWAL}
	for _, setting := range must(scenario.Parse(s.Scenario)).Settings {
		switch flag := setting.Flag; {
		case numbers[flag] != nil:
			*numbers[flag] = must(strconv.Atoi(setting.Value))
		case switches[flag] != nil:
			*switches[flag] = must(strconv.ParseBool(setting.Value))
		case flag == "profile":
			s.Profile = setting.Value
		case flag == "etcd-flag":
			s.EtcdFlags = strings.TrimSpace(s.EtcdFlags + " " + setting.Value)
		default:
			Fail(name + " sets " + flag + ". Add that setting to builtinSpec")
		}
	}
	return s
}

// knownBugsIn returns the links of the known findings that explain all failures of a scenario. It returns nil if the scenario has
// passed, or has any other failure.
func knownBugsIn(entries []byte, s drill.Spec, result drill.Report) (links []string) {
	GinkgoHelper()
	request := spec.Spec{Request: spec.Request(s)}
	parsed := must(spec.ParseScenario(request))
	ran := hunt.Case{Steps: parsed.Steps, Zones: parsed.Zones, IsFromFile: true}
	for _, setting := range spec.ScenarioSettings(request, drill.Goals{}) {
		ran.Command.Flags = append(ran.Command.Flags, hunt.Flag{"--" + setting.Flag, setting.Value})
	}
	findings := hunt.New(must(hunt.ParseKnown(entries, func(string) bool { return true }))) // the command checks the flags
	if must(findings.Add(hunt.Rehearsal{Number: 1, Case: ran, Report: result})) != hunt.Known {
		return nil
	}
	for _, known := range findings.Result().Known {
		if len(known.Rehearsals) > 0 {
			links = append(links, known.Link)
		}
	}
	return links
}
