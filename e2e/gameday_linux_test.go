//go:build e2e

package e2e

import (
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
)

var _ = Describe("a player's shell", Label("nightly"), func() {
	It("exits when the game day ends, and leaves no stopped job in the terminal", func(ctx SpecContext) {
		u := processUser()
		game := u.run("gameday", "--within", "1s")
		Eventually(ctx, game.Err).Should(gbytes.Say(outageAnnouncement))
		go func() {
			defer GinkgoRecover()
			Eventually(ctx, filepath.Join(game.out, "work", "commands.log")).Should(BeARegularFile(), "the shell should show a prompt")
			game.Interrupt()
		}()
		join := u
		join.program = "bash"
		text := onTerminal(ctx, join, 80, "--norc", "-ic", suite.program+" gameday join; jobs; echo ended")
		Expect(text).To(And(ContainSubstring("The game day is over."), ContainSubstring("ended"), Not(ContainSubstring("Stopped"))))
		game.expectExit(ctx, 130)
	})
})
