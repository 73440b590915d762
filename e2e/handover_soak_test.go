//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"
)

var _ = Describe("another program reaches the cluster", Label("soak"), func() { declareHandovers(false) })
