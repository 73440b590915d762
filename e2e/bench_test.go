package e2e

import (
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("a benchmark", Label("bench", "etcd", "full"), func() {
	It("prints every restore with its phases, draws a chart, and leaves nothing else behind", func(ctx SpecContext) {
		u := newUser()
		chart := filepath.Join(u.home, "time.svg")
		p := u.call("bench", "--sizes", "1MiB,2MiB", "--members", "1", "--count", "2", "--plot", chart)
		p.expectExit(ctx, 0)
		lines := strings.Split(strings.TrimSpace(string(p.Out.Contents())), "\n")
		Expect(lines).To(HaveLen(3 + 4))
		Expect(lines[0]).To(HavePrefix("goos: "))
		for i, size := range []string{"1MiB", "2MiB", "1MiB", "2MiB"} {
			Expect(lines[3+i]).To(MatchRegexp(
				`^BenchmarkRestore/size=%s/members=1 1 \d+ ns/op .*\d+ check-ns \d+ restore-ns .*\d+ elect-ns .*\d+ first-write-ns`, size))
		}
		Expect(string(must(os.ReadFile(chart)))).To(ContainSubstring("<svg"))
		Expect(os.ReadDir(filepath.Join(u.home, ".drill"))).To(BeEmpty())
	})
})
