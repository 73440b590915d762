//go:build integration && nightly

package offline

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/backups/spoil"
)

func TestCheckClassifiesCorruptionOfLiveBackups(t *testing.T) {
	// A database copy has no trailer, so the effect of its last bit depends on whether etcd happens to use the last page.
	predictable := slices.DeleteFunc(corruptions(), func(c corruption) bool { return c.variant == spoil.TrailerBit })
	checkCorruptions(t, makeBackups(t, recoverytest.Context(t), 300), predictable)
}
