//go:build e2e

package e2e

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

var _ = Describe("the debrief of a runbook", Label("nightly"), func() {
	It("gives advice that keeps the writes that a survivor had", func(ctx SpecContext) {
		restore := absolute(filepath.Join(runbooks, "restore.sh"))
		args := []string{"rehearse", "--keys", "100", "--workers", "2", "--fault", "wipe"}
		u := processUser()
		// The runbook changes itself, so only a digest from before it ran matches.
		text := "#!/bin/sh\necho '# hunter2' >>\"$0\"\nexec " + restore + " # hunter2\n"
		path := u.put("runbook.sh", []byte(text))
		Expect(os.Chmod(path, 0o700)).To(Succeed())
		p := u.run(args[0], append(args[1:], "--runbook", path)...)
		p.expectExit(ctx, 0)
		first := p.report()
		Expect(first.Scripts.Runbook).To(ContainElement(HaveField("SHA256", fmt.Sprintf("%x", sha256.Sum256([]byte(text))))))
		for _, name := range []string{"report.json", "report.html"} {
			Expect(string(must(os.ReadFile(filepath.Join(p.out, name))))).NotTo(ContainSubstring("hunter2"))
		}
		Expect(first.Debrief.AllMembers).To(BeNumerically(">=", first.RTO.Total))
		Expect(first.Debrief.RunbookEnded).To(BeNumerically(">", 0))
		Expect(first.Debrief.Avoidable).To(ConsistOf(And(
			HaveField("Method", report.BySnapshot),
			HaveField("Member", first.Outage.Survivors[0]),
			HaveField("Writes", And(BeNumerically(">", 0), BeNumerically("<=", first.Verdict.Loss.Writes))),
		)))

		By("following the advice")
		advice := regexp.MustCompile("`(etcdctl [^`]+)`").FindStringSubmatch(string(p.Out.Contents()))
		Expect(advice).NotTo(BeNil())
		p = runWithRunbook(`for m in $DRILL_MEMBERS; do
				eval "pid=\$DRILL_${m}_PID url=\$DRILL_${m}_CLIENT_URL"
				[ -z "$pid" ] && continue
				etcdctl --endpoints $url endpoint status -w json | sed 's/.*"revision":\([0-9]*\).*/survivor \1/'
				`+strings.Replace(advice[1], "SURVIVOR_URL", "$url", 1)+`
			done
			etcdutl snapshot status $DRILL_BACKUP -w json | sed 's/.*"revision":\([0-9]*\).*/backup \1/'
			DRILL_BACKUP=$PWD/survivor.db exec `+restore, append(args, "--keep", "all")...)
		p.expectExit(ctx, 0)
		Expect(p.report().Inferred.ComparedWith).To(Equal("the database of " + p.report().Outage.Survivors[0]))
		Expect(p.report().Debrief.Avoidable).To(BeEmpty())

		By("finding the writes that the backup lacks")
		log := string(must(os.ReadFile(filepath.Join(p.out, "runbook.log"))))
		revisionOf := func(name string) int64 {
			match := regexp.MustCompile(`(?m)^` + name + ` (\d+)$`).FindStringSubmatch(log)
			Expect(match).NotTo(BeNil(), log)
			return must(strconv.ParseInt(match[1], 10, 64))
		}
		Expect(revisionOf("survivor")).To(BeNumerically(">", revisionOf("backup")))
		// The run has passed, so every member has every write that was acknowledged up to the restore point.
		Expect(p.report().Verdict.RestorePoint).To(BeNumerically(">=", revisionOf("survivor")))
	})

	It("advises a restart if the members were only killed", func(ctx SpecContext) {
		args := []string{"rehearse", "--keys", "100", "--lose", "all", "--fault", "kill"}
		p := processUser().run(args[0], append(args[1:], "--runbook", absolute(filepath.Join(runbooks, "restore.sh")))...)
		p.expectExit(ctx, 0)
		Expect(p.report().Debrief.Avoidable).To(ConsistOf(report.AvoidableLoss{Method: report.ByRestart, Writes: p.report().Verdict.Loss.Writes}))

		By("following the advice")
		p = runWithRunbook(`for m in $DRILL_MEMBERS; do
				eval "data=\$DRILL_${m}_DATA_DIR flags=\$DRILL_${m}_FLAGS"
				nohup etcd --data-dir $data $flags &
			done`, append(args, "--max-lost", "0")...)
		p.expectExit(ctx, 0)
	})
})
