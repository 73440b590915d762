//go:build soak

package scenarios_test

import (
	"os"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

const (
	grownAndUpgraded = `steps: [add: m2, add: m3, writes: 100, upgrade: all]`
	// With snapshot-count and fill-log, each new member gets its data from a Raft snapshot.
	grownAndReplacedTwice = `steps: [add: m2, add: m3, request: fill-log, writes: 100,
  upgrade: {members: all, by: replacement}, upgrade: {members: all, by: replacement}]`
	sendsSnapshots = "snapshot-count=100"
)

var _ = knownUpgradeBug{
	Issue: "etcd#19557", Title: "a member does not start on 3.6 after learners were promoted",
	Broken: []string{"3.5.19", "3.6"}, Fixed: []string{"3.5.21", "3.6"}, Finding: drill.Ended,
	Steps: grownAndUpgraded,
}.declare()

// A cluster that starts on 3.5.19 does not pass even with the fix. The next spec shows that only the names are then wrong.
var _ = knownUpgradeBug{
	Issue: "etcd#20793", Title: "a new member on 3.6 lists a voter as a learner after two upgrades by replacement",
	Broken: []string{"3.5.19", "3.5.21", "3.6"}, Fixed: []string{"3.5.21", "3.5", "3.6"}, Finding: drill.Changed,
	Steps: grownAndReplacedTwice, Flags: sendsSnapshots,
}.declare()

// This open bug has no upstream issue, so it has no row in the track record table.
var _ = Describe("a cluster that has grown on etcd 3.5.19", Label(
	"soak", "track-record", "issue:open#lost-names", "version:3.5.19",
), func() {
	It("lists running members without their names on 3.6, even after an upgrade to 3.5.37", func(ctx SpecContext) {
		verdict := knownUpgradeBug{Steps: grownAndReplacedTwice, Flags: sendsSnapshots}.try(ctx, "3.5.19", "3.5.37", "3.6.18")
		Expect(verdict.Explanation).To(HaveField("Text", ContainSubstring("lost-names")))
		Expect(verdict.Findings).NotTo(ContainElement(HaveField("Text", ContainSubstring("as a learner"))))
	})
})

// knownUpgradeBug is like knownBug, for a bug that needs several releases. Its cluster starts with one member.
type knownUpgradeBug struct {
	Issue, Title string
	// Broken and Fixed are upgrade paths. A minor version stands for its latest release.
	Broken, Fixed []string
	Finding       drill.FindingKind
	// Steps is a scenario file, and Flags is the value of Spec.EtcdFlags.
	Steps, Flags string
}

// fixedUpgrades is the number of attempts on a path without the bug. These bugs do not depend on timing.
const fixedUpgrades = 3

// declare declares the bug's two specs, unless ETCD_DRILL_ETCD is set, because a single build is no path.
func (b knownUpgradeBug) declare() bool {
	if os.Getenv("ETCD_DRILL_ETCD") != "" {
		return false
	}
	return Describe(b.Issue, Label("soak", "track-record", "issue:"+b.Issue), func() {
		broken, labels := describePath(b.Broken)
		It(b.Title+", and is found and named on etcd "+broken, labels, func(ctx SpecContext) {
			verdict := b.try(ctx, b.Broken...)
			Expect(verdict.Findings).To(ContainElement(HaveField("Kind", b.Finding)))
			Expect(verdict.Explanation).To(HaveField("Text", ContainSubstring(b.Issue)))
			record(b.Issue, b.Title, broken, b.Finding)
		})
		fixed, labels := describePath(b.Fixed)
		It("is not found on etcd "+fixed, labels, func(ctx SpecContext) {
			for range fixedUpgrades {
				Expect(b.try(ctx, b.Fixed...)).To(BeIntact())
			}
		})
	})
}

// describePath returns an upgrade path as text, and the labels that make the suite build its releases.
func describePath(builds []string) (text string, labels Labels) {
	var releases []string
	for _, build := range builds {
		releases = append(releases, release.Full(build))
		labels = append(labels, "version:"+release.Full(build))
	}
	return strings.Join(releases, " → "), labels
}

// try runs the bug's steps on an upgrade path.
func (b knownUpgradeBug) try(ctx SpecContext, builds ...string) drill.Verdict {
	GinkgoHelper()
	spec := onBuilds(1, builds...)
	spec.Keys = 300 // these bugs need no load
	spec.Workers = 4
	spec.Scenario = b.Steps
	spec.EtcdFlags = b.Flags
	return runDrill(ctx, spec).Verdict
}
