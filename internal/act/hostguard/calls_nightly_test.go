//go:build integration && nightly

package hostguard

import "testing"

func TestEveryCallThatChangesAHostNeedsItsComment(t *testing.T) {
	checkCalls(t, func(string, string) bool { return true })
}
