//go:build integration && nightly

package memberfiles

import (
	"testing"
)

func TestCures(t *testing.T) { followCures(t, false) }
