//go:build integration && soak

package memberfiles

import (
	"testing"
)

func TestCuresAfterEtcd34(t *testing.T) { followCures(t, true) }
