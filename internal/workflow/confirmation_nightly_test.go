//go:build integration && nightly

package workflow_test

import (
	"testing"
)

func TestPartitionOrRepairWithoutEffectHasNoVerdict(t *testing.T) {
	t.Parallel()
	testIneffectiveFaults(t, map[string]ineffectiveFault{
		"step for a partition": {scenario: "steps: [partition: m1, heal: all]", ignored: filtering, want: "can still reach"},
		"flags for a repair":   {fault: "tear-log", ignored: repairing, want: "no repair was observed"},
		"step for a repair":    {scenario: "steps: [tear-log: all, heal: all]", ignored: repairing, want: "no repair was observed"},
	})
}
