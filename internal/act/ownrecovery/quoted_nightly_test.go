//go:build integration && nightly

package ownrecovery

import (
	"testing"
)

func TestManyArbitraryTextsNeverChangeTheNextStep(t *testing.T) { checkArbitraryTexts(t, 100) }
