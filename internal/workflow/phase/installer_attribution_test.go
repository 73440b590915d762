package phase

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

func TestResponseBelongsToTheBuildsOfItsTime(t *testing.T) {
	in := &Installer{
		Builds: []scenario.Build{{Version: "A"}, {Version: "B"}},
		log:    []installation{{"m2", 1, time.Unix(1, 0)}, {"m1", 1, time.Unix(10, 0)}, {"m1", 0, time.Unix(20, 0)}},
	}
	for from, want := range map[int64]string{5: "etcd A", 9: "etcd A or B", 15: "etcd B", 19: "etcd A or B", 25: "etcd A"} {
		if got := in.versionsDuring("m1", ledger.Period{From: time.Unix(from, 0), To: time.Unix(from+2, 0)}); got.String() != want {
			t.Errorf("from second %d: got %s, want %s", from, got, want)
		}
	}
}
