package faults

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestObservationOutlastsAnElection(t *testing.T) {
	for _, c := range []struct {
		flag    string
		victims int
		want    time.Duration
	}{
		{flag: "--election-timeout=200", victims: 2, want: DefaultWindow},
		{flag: "--election-timeout=8000", victims: 2, want: 24 * time.Second},
		{flag: "--election-timeout=8000", victims: 1, want: 80 * time.Second},
	} {
		site := singleNodeSite{node: new(exitedNode)}
		layout, err := harness.NewLayout(site, 3, "token")
		if err != nil {
			t.Fatal(err)
		}
		cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout, Args: []string{c.flag}})
		if err != nil {
			t.Fatal(err)
		}
		scene := Scene{Cluster: cluster, Pick: rand.New(rand.NewPCG(1, 0))}
		if got := newOutage(Kill(All), scene, cluster.Members()[:c.victims]).window; got != c.want {
			t.Errorf("%s, %d of 3 members: got a window of %s, want %s", c.flag, c.victims, got, c.want)
		}
	}
}
