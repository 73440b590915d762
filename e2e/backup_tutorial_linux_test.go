//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// fakeTools imitates the programs that the tutorial needs besides etcd-drill. systemctl runs the service's command line, and rclone's
// remote is the directory offsite.
const fakeTools = `
journalctl() { :; }
systemctl() {
  test "$1" = start || return 0
  (eval "$(sed -n 's/^Environment=/export /p' service)"; set -a; . ./etc/default/etcd-drill
   eval "$(sed -n 's/^ExecStart=//p' service | sed 's/$BACKUP_FLAGS//') $BACKUP_FLAGS")
}
`

const fakeRclone = `#!/bin/sh
case $3 in
lsf) ls offsite/bucket/etcd;;
copy) cp -p "$(echo "$4" | tr : /)" "$(echo "$5" | tr : /)";;
esac
`

var _ = Describe("docs/backup.md", func() {
	It("leads to verified backups, an uploaded copy and metrics", Label("nightly"), func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a")
		a := newUnit(cluster[0])
		a.systemctl("start")
		a.write(ctx, "key")
		inHome := strings.NewReplacer("/var/", a.home+"/var/", "/etc/", a.home+"/etc/", "/usr/bin/", "")
		for _, dir := range []string{"etc/default", "var/lib/etcd-drill", "var/lib/prometheus/node-exporter", "offsite/bucket/etcd"} {
			Expect(os.MkdirAll(filepath.Join(a.home, dir), 0o700)).To(Succeed())
		}
		a.put("etc/default/etcd-drill", nil)
		a.put("service", []byte(inHome.Replace(string(must(os.ReadFile("../deploy/systemd/etcd-drill-backup.service"))))))
		Expect(os.WriteFile(filepath.Join(a.home, "systemd", "rclone"), []byte(fakeRclone), 0o700)).To(Succeed())
		shell := a.shell()
		shell.env[0] = strings.Replace(shell.env[0], "PATH=", "PATH="+filepath.Join(a.home, "systemd")+":", 1)
		shell.pasted = "set -e" + fakeTools

		steps, _, _ := strings.Cut(string(must(os.ReadFile("../docs/backup.md"))), "\n## What is kept\n")
		for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(steps, -1) {
			// Unlike a shell, systemd does not expand variables in an environment file.
			must(shell.run(ctx, strings.ReplaceAll(inHome.Replace(block[1]), `\"$BACKUP\"`, `\"\$BACKUP\"`)))
		}
		Expect(filepath.Glob(filepath.Join(a.home, "var/backups/etcd/*.db"))).To(HaveLen(3))
		Expect(filepath.Glob(filepath.Join(a.home, "offsite/bucket/etcd/*.db"))).To(HaveLen(1))
		Expect(os.ReadFile(filepath.Join(a.home, "var/lib/prometheus/node-exporter/etcd_backup.prom"))).
			To(MatchRegexp(`etcd_drill_passed\{command="backup".*\} 1`))
	})

	It("does not overwrite a setting from an earlier step, and shows a pipeline that fails if any part does", func(ctx SpecContext) {
		page := string(must(os.ReadFile("../docs/backup.md")))
		earlierSteps, _, _ := strings.Cut(page, "\nBACKUP_FLAGS=")
		Expect(earlierSteps).NotTo(ContainSubstring("BACKUP_FLAGS"))
		pipeline := regexp.MustCompile("`([^`\n]*encrypt [^`\n]*\\| upload[^`\n]*)`").FindStringSubmatch(page)
		Expect(pipeline).To(HaveLen(2))
		run := func(encrypt string) error {
			command := strings.NewReplacer("encrypt", encrypt, "upload", "cat").Replace(pipeline[1])
			return exec.CommandContext(ctx, "/bin/sh", "-c", "export BACKUP=/dev/null\n"+command).Run()
		}
		Expect(run("cat")).To(Succeed())
		Expect(run("false")).NotTo(Succeed())
	})
})
