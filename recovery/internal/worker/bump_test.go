package worker

import "testing"

func TestLastBeforeBump(t *testing.T) {
	for _, c := range []struct{ from, to, want int64 }{
		{21, 1_000_000_021, 21}, {15, 1_000_000_021, 21}, {0, 1_000_000_021, 21}, {1_000_000_030, 2_000_000_045, 1_000_000_045},
		{21, 2_000_000_021, 21}, {4_900, 1_005_000, 5_000},
	} {
		if got := LastBeforeBump(c.from, c.to); got != c.want {
			t.Errorf("from %d to %d: got %d, want %d", c.from, c.to, got, c.want)
		}
	}
}
