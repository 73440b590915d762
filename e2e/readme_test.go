package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// readmeCommand matches a command with one argument and an optional comment.
var readmeCommand = regexp.MustCompile(`(?m)^etcd-drill ([a-z]+ \S+) *(?:#.*)?$`)

var _ = Describe("README.md", Label("cli", "etcd"), func() {
	It("has commands that work as written", func(ctx SpecContext) {
		u := processUser()
		dir := "var/backups/etcd"
		backup := must(os.ReadFile(kubernetesBackup))
		Expect(os.MkdirAll(filepath.Join(u.home, dir), 0o700)).To(Succeed())
		u.put("backup.db", backup)
		u.put(filepath.Join(dir, "backup.db"), backup)

		commands := readmeCommand.FindAllStringSubmatch(string(must(os.ReadFile("../README.md"))), -1)
		Expect(commands).To(HaveLen(3)) // check, inspect, runbook
		for _, command := range commands {
			By(command[0])
			u.call(strings.Fields(strings.Replace(command[1], "/"+dir, dir, 1))...).expectExit(ctx, 0)
		}
	})
})
