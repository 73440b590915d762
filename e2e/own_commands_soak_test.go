//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
)

var _ = DescribeTable("rehearse passes the manual's backup and restore scripts with the built-in files", Label("soak"), passesBuiltinFiles,
	Entry("with a bump", 9, "save.sh", "restore-with-bump.sh"),
	Entry("for deltas", 8, "save-deltas.sh", "restore-deltas.sh"),
)
