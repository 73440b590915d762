//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
)

var _ = Describe("observe passes a correct recovery", Label("soak"), func() { declareObservedRecoveries(false) })
