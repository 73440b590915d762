package diagnose

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

func TestMembersThatWereRestoredAloneAreSeparateClusters(t *testing.T) {
	f := newFacts()
	f.run(true, func(r *probe.Response) {
		r.Self.ID = 9
		r.Self.PeerURLs = []string{"http://localhost:2380"}
		r.Status.Member = 9
		alone(r)
		f.URLs = append(f.URLs, r.ClientURL)
	}, 1, 2, 3)
	f.Host = nil
	if d := Decide(*f); d.Condition != Unknown || !strings.Contains(d.Summary, "separate clusters") {
		t.Errorf("got %s: %s", d.Condition, d.Summary)
	}
}
