//go:build integration && nightly

package workflow_test

import (
	"testing"
)

func TestFlagsAndStepsAgreeOnTheOtherMethods(t *testing.T) {
	t.Parallel()
	compareFlagsAndSteps(t, func(method string) bool { return !isOnlyRunAsStepsHere(method) })
}
