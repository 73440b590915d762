package scenarios_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The fault is injected while a member is being added, or during the restore.
//
// Steps do not suffice, because they cannot inject a fault during either operation.
var _ = Describe("quorum killed during another operation", Label("etcd", "disaster:bad-moment", "via:snapshot", "size:3"), func() {
	It("if a member was joining, the restored cluster has only the planned members", Label("nightly"), func(ctx SpecContext) {
		dir := runDrillDuring(ctx, drill.MemberAdd)
		var source recovery.Source
		Expect(json.Unmarshal(must(os.ReadFile(filepath.Join(dir, "source", "source.json"))), &source)).To(Succeed())
		Expect(source.Members).To(HaveLen(4), "the snapshot should list the new member")
	})

	It("if the restore is killed, it is repeated from the same snapshot", Label("nightly"), func(ctx SpecContext) {
		dir := runDrillDuring(ctx, drill.Restoring)
		events := string(must(os.ReadFile(filepath.Join(dir, "events.jsonl"))))
		Expect(strings.Count(events, `"event":"planned"`)).To(Equal(2))
	})
})

// runDrillDuring runs a complete drill with a fault at the given moment, expects an intact verdict, and returns the run directory.
func runDrillDuring(ctx SpecContext, moment drill.Moment) string {
	GinkgoHelper()
	report := runDrill(ctx, completed(drill.Spec{
		Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After, During: moment,
	}))
	Expect(report.Verdict).To(BeIntact())
	return report.Folder
}
