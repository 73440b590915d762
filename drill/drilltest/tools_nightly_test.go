//go:build integration && nightly

package drilltest_test

import (
	"testing"
)

func TestARestoreToolThatIgnoresAFlagFailsTheTest(t *testing.T) {
	t.Run("WAL", func(t *testing.T) { testDisobedientTool(t, "--wal-dir=", "restore: a", "--wal-dir") })
	t.Run("promise", func(t *testing.T) {
		testDisobedientTool(t, "--mark-compacted=false", "backup-tools", "--mark-compacted")
	})
}
