package e2e

import (
	"os"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// readmeCommand matches a command with one argument and an optional comment.
var readmeCommand = regexp.MustCompile(`(?m)^etcd-drill ([a-z]+ \S+) *(?:#.*)?$`)

var _ = Describe("README.md", Label("cli", "etcd"), func() {
	It("has commands that work as written", Label("smoke", "command:check"), func(ctx SpecContext) {
		u := processUser()
		u.put("backup.db", must(os.ReadFile(kubernetesBackup)))

		commands := readmeCommand.FindAllStringSubmatch(string(must(os.ReadFile("../README.md"))), -1)
		Expect(commands).NotTo(BeEmpty())
		for _, command := range commands {
			By(command[0])
			u.call(strings.Fields(command[1])...).expectExit(ctx, 0)
		}
	})
})
