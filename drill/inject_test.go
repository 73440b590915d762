package drill

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
)

func TestOnlyALongElectionTimeoutLeavesConfirmationUncounted(t *testing.T) {
	proof := faults.Proof{Lost: true, Since: time.Unix(0, 0), At: time.Unix(15, 0)}
	for millis, want := range map[string]time.Duration{"500": 0, "1000": 0, "5000": 12 * time.Second} {
		cluster := stubMembers(t, map[string]*stubNode{"m1": {}}, "--election-timeout="+millis)
		if got := uncountedConfirmation(cluster, proof); got != want {
			t.Errorf("%s ms: got %s, want %s", millis, got, want)
		}
	}
}
