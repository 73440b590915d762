package load

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestStartRejectsInvalidOptions(t *testing.T) {
	m := &unreachableTarget{}
	writes := newMemLedger()
	for name, o := range map[string]Options{
		"no member":       {Ledger: writes},
		"no ledger":       {Targets: []Target{m}},
		"unknown profile": {Targets: []Target{m}, Ledger: writes, Profile: "reads"},
		"negative keys":   {Targets: []Target{m}, Ledger: writes, Keys: -1},
		"small value":     {Targets: []Target{m}, Ledger: writes, ValueBytes: 8},
		"fractional TTL":  {Targets: []Target{m}, Ledger: writes, LeaseTTL: 1500 * time.Millisecond},
	} {
		if _, err := Start(context.Background(), o); err == nil || !strings.HasPrefix(err.Error(), "start workload: ") {
			t.Errorf("%s: got %v, want a validation error", name, err)
		}
	}
}
