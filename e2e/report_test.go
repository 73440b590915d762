//go:build e2e

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("report", func() {
	It("shows the latest run, and an earlier one by its name, without an engine", Label("command:report"), func(ctx SpecContext) {
		u := newUser()
		u.put("backup.db", must(os.ReadFile(kubernetesBackup)))
		check := func(args ...string) *invocation {
			p := u.call(append([]string{"check", "backup.db"}, args...)...)
			p.out = filepath.Join(u.home, ".drill")
			return p
		}
		first := check()
		first.expectExit(ctx, 0)
		latest := check("--rto", "1ms")
		latest.expectExit(ctx, 1)
		u.env = []string{"DOCKER_HOST=unix:///nobody.sock"}

		shown := u.call("report")
		shown.expectExit(ctx, 1)
		Expect(string(shown.Out.Contents())).To(Equal(string(latest.Out.Contents())))

		Expect(os.Rename(filepath.Join(u.home, reportPath(latest)), filepath.Join(u.home, "page.html"))).To(Succeed())
		Expect(os.MkdirAll(filepath.Join(u.home, reportPath(latest), "in the way"), 0o700)).To(Succeed())
		withoutHTML := u.call("report")
		withoutHTML.expectExit(ctx, 1)
		Expect(string(withoutHTML.Out.Contents())).To(Equal(string(latest.Out.Contents())))
		Expect(string(withoutHTML.Err.Contents())).To(ContainSubstring("-o FILE"))

		id := filepath.Base(filepath.Dir(reportPath(first)))
		page := filepath.Join(u.home, "page.html")
		named := u.call("report", id, "-o", page)
		named.expectExit(ctx, 0)
		Expect(string(named.Out.Contents())).To(Equal(string(first.Out.Contents())))
		Expect(string(named.Err.Contents())).To(Equal("verdict from the evidence: intact, same as the stored verdict\n"))
		Expect(must(os.ReadFile(page))).To(Equal(must(os.ReadFile(filepath.Join(u.home, reportPath(first))))))
		Expect(string(must(os.ReadFile(page)))).To(And(
			ContainSubstring("Would it come back?"), ContainSubstring("How long?"), ContainSubstring("How much is lost?")))

		stored := filepath.Join(u.home, filepath.Dir(reportPath(first)), "report.json")
		altered := bytes.Replace(must(os.ReadFile(stored)), []byte(`"outcome": "intact"`), []byte(`"outcome": "damaged"`), 1)
		Expect(os.WriteFile(stored, altered, 0o600)).To(Succeed())
		again := filepath.Join(u.home, "again.html")
		judged := u.call("report", id, "-o", again)
		judged.expectExit(ctx, 0)
		Expect(string(judged.Err.Contents())).To(Equal("verdict from the evidence: intact; the verdict in report.json was damaged\n"))
		Expect(must(os.ReadFile(again))).To(Equal(must(os.ReadFile(page))))
	})
})

// reportPath returns the path of the HTML report from the command's output.
func reportPath(p *invocation) string {
	GinkgoHelper()
	found := regexp.MustCompile(`(?m)^Report: (.*)$`).FindSubmatch(p.Out.Contents())
	Expect(found).To(HaveLen(2))
	return string(found[1])
}
