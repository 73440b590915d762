//go:build integration

package shell

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestOtherShellsReadQuotedNamesUnchanged(t *testing.T) {
	for _, shell := range []string{"zsh -f", "busybox sh", "dash"} {
		t.Run(shell, func(t *testing.T) {
			needs.Tool(t, strings.Fields(shell)[0])
			checkQuotedNames(t, shell)
		})
	}
}
