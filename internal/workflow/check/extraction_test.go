package check

import "testing"

func TestHasSpareCapacity(t *testing.T) {
	const gib = 1 << 30
	for _, tt := range []struct {
		members, cpus int
		freeMemory    uint64
		want          bool
	}{
		{members: 1, cpus: 4, freeMemory: 3 * gib, want: true},
		{members: 1, cpus: 2, freeMemory: 64 * gib},
		{members: 3, cpus: 7, freeMemory: 64 * gib},
		{members: 3, cpus: 8, freeMemory: 5 * gib, want: true},
		{members: 3, cpus: 8, freeMemory: 5*gib - 1},
	} {
		if got := hasSpareCapacity(tt.members, gib, tt.cpus, tt.freeMemory); got != tt.want {
			t.Errorf("%+v: got %t", tt, got)
		}
	}
}
