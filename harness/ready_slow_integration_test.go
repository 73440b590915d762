//go:build integration

package harness

import (
	"testing"
	"time"
)

func TestAwaitGivesASlowMemberMoreTime(t *testing.T) {
	t.Parallel()
	if err := attachBusyMember(t, probeTimeout).AwaitKey(t.Context(), "k", 0, time.Minute); err != nil {
		t.Error(err)
	}
}
