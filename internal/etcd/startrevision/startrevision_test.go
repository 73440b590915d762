package startrevision

import (
	"math/rand/v2"
	"testing"
	"time"
)

func march() time.Time { return time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC) }

// Each restore uses any earlier backup, either on the same host or on a new one that knows only the backup.
func TestRevisionNeverGoesBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	now := march()
	served := int64(100)
	backups := []int64{served}
	for i := range 1000 {
		known := backups[random.IntN(len(backups))]
		if random.IntN(2) == 0 {
			known = served
		}
		start := After(known, now)
		if start <= served+1 {
			t.Fatalf("restore %d starts at revision %d, but clients have seen %d", i, start, served)
		}
		seconds := 1 + random.Int64N(1<<random.IntN(18))
		now = now.Add(time.Duration(seconds) * time.Second)
		served = start + seconds*random.Int64N(5000)
		backups = append(backups, start+random.Int64N(served-start+1))
	}
}

func TestClusterThatIsAheadOfTheClock(t *testing.T) {
	now := march()
	for _, clock := range []time.Time{now, {}, time.Unix(0, 0)} {
		if got := After(At(now), clock); got != At(now)+margin {
			t.Errorf("at %v: got revision %d, want %d", clock, got, At(now)+margin)
		}
	}
	first := After(now.UnixNano(), now)
	if second := After(now.UnixNano(), now.Add(time.Hour)); first < now.UnixNano()+margin || second <= first+3600*5000 {
		t.Errorf("a backup at revision %d is restored at %d, and an hour later at %d", now.UnixNano(), first, second)
	}
	if got := After(100, now.AddDate(9000, 0, 0)); got >= 1e14 {
		t.Errorf("with a clock far in the future: got revision %d, want less than 1e14", got)
	}
}
