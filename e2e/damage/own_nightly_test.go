//go:build e2e && nightly

package damage_test

import (
	"testing"
)

// The seeds complete the round that TestChangedRestoreIsNeverGreen begins.
func TestNoOtherChangedRestoreIsGreen(t *testing.T) { testOwnDraws(t, 4, 20) }
