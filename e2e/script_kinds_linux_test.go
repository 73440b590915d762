//go:build e2e

package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// scriptKind is an entry point that runs a user's script.
type scriptKind struct {
	log  string // the script's log in the run directory, or ""
	args func(ctx SpecContext, u user, script string) []string
}

// run runs the entry point with a script that consists of the lines.
func (k scriptKind) run(ctx SpecContext, u user, out, lines string) *invocation {
	GinkgoHelper()
	args := k.args(ctx, u, u.putScript("script.sh", "[ \"$1\" != stop ] || exit 0\n"+lines))
	p := u.call(slices.Insert(args, 1, "--out", out)...)
	p.out = out
	return p
}

func scriptKinds() map[string]scriptKind {
	inScenario := func(flag string) func(SpecContext, user, string) []string {
		return func(_ SpecContext, u user, script string) []string {
			file := u.put("steps.yaml", []byte("steps:\n- backup: a\n- restore: a\n"))
			return []string{"rehearse", "--members=1", "--scenario", file, flag, script}
		}
	}
	inCheck := func(flag string) func(SpecContext, user, string) []string {
		return func(_ SpecContext, _ user, script string) []string {
			return []string{"check", absolute(kubernetesBackup), "--members=1", flag, script}
		}
	}
	return map[string]scriptKind{
		"a backup command":  {log: "backup.log", args: inScenario("--backup-command")},
		"a restore command": {log: "restore.log", args: inScenario("--restore-command")},
		"a runbook":         {log: "runbook.log", args: inCheck("--runbook")},
		"a --verify script": {log: "verify.log", args: inCheck("--verify")},
		"a runbook's backup command": {log: "backup.log", args: func(_ SpecContext, _ user, script string) []string {
			return []string{"rehearse", "--members=1", "--lose=all", "--keys=50", "--runbook=true", "--backup-command", script}
		}},
		"an --app script": {args: func(_ SpecContext, _ user, script string) []string {
			return []string{"rehearse", "--members=1", "--app", script}
		}},
		"observe's command": {args: func(ctx SpecContext, _ user, script string) []string {
			return []string{"observe", newExternalCluster(ctx, oneMember).url("a"), "--write-to-it", "--", script}
		}},
	}
}

// cleansUp returns a script that starts two processes, creates a file, and removes that file after SIGTERM.
func cleansUp(marker string) string {
	return "trap 'sleep 0.5; rm " + marker + "; exit 1' TERM\nsh -c 'sleep 3600 &'\nsleep 3600 &\ntouch " + marker + "\nwait"
}

// expectCleanup interrupts a command that runs cleansUp.
func expectCleanup(ctx SpecContext, p *invocation, marker string) {
	GinkgoHelper()
	Eventually(ctx, marker).Should(BeAnExistingFile())
	p.Interrupt()
	p.expectExit(ctx, 130)
	Expect(marker).NotTo(BeAnExistingFile())
	Expect(p.processes()).To(BeEmpty())
}

var _ = Describe("the runner", Label("nightly"), func() {
	It("lets an upload clean up after Ctrl-C, and leaves no process", func(ctx SpecContext) {
		cluster, _ := startOwnCluster(ctx, "a")
		a := cluster[0]
		marker := filepath.Join(a.home, "marker")
		p := a.call("backup", "backups", a.clientURL, "--upload", cleansUp(marker))
		expectCleanup(ctx, p, marker)
	})

	for name, kind := range scriptKinds() {
		It("lets "+name+" clean up after Ctrl-C, and leaves no process", func(ctx SpecContext) {
			u := processUser()
			marker := filepath.Join(u.home, "marker")
			expectCleanup(ctx, kind.run(ctx, u, filepath.Join(u.home, "out"), cleansUp(marker)), marker)
		})

		It("keeps the output of "+name+" out of every file but its log", func(ctx SpecContext) {
			u := processUser()
			summary := filepath.Join(u.home, "summary.md")
			u.env = append(u.env, "HOOK=http://hooks.invalid/made-up", "GITHUB_ACTIONS=true", "GITHUB_STEP_SUMMARY="+summary)
			p := kind.run(ctx, u, filepath.Join(u.home, "out"), `set -x; : "$HOOK"; echo "Error: cannot reach $HOOK"; exit 3`)
			Eventually(ctx, p.Exited).Should(BeClosed())
			Expect(string(p.Err.Contents())).To(ContainSubstring("made-up"))
			Expect(string(p.Out.Contents()) + string(p.Err.Contents())).NotTo(MatchRegexp(`(?m)^::.*made-up`))
			Expect(os.ReadFile(summary)).NotTo(ContainSubstring("made-up"))
			everyFile(p.out, func(path string, info fs.FileInfo) {
				if info.Mode().IsRegular() && info.Size() < 8<<20 && info.Name() != kind.log {
					Expect(os.ReadFile(path)).NotTo(ContainSubstring("made-up"), path)
				}
			})
			if kind.log != "" {
				Expect(os.ReadFile(filepath.Join(p.out, kind.log))).To(ContainSubstring("made-up"))
			}
		})

		It("has no verdict if "+name+" fails on a full disk", func(ctx SpecContext) {
			u := processUser()
			disk := GinkgoT().TempDir()
			if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=900m"); err != nil {
				needs.Missing(GinkgoTB(), "permission to mount a file system: "+err.Error())
			}
			DeferCleanup(syscall.Unmount, disk, 0)
			file := filepath.Join(disk, "file")
			p := kind.run(ctx, u, filepath.Join(disk, "out"), "head -c 4G /dev/zero >"+file+" 2>&- || rm "+file+"; exit 1")
			p.expectExit(ctx, 2)
			Expect(string(p.Out.Contents())).To(MatchRegexp(`disk is full|no space left`))
		})
	}
})
