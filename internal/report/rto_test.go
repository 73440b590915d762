package report_test

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestNewRTO(t *testing.T) {
	rto := report.NewRTO(begin(), steps())
	if want := 5300 * time.Millisecond; !rto.Complete || rto.Total != want {
		t.Errorf("got total %s (complete: %t), want %s", rto.Total, rto.Complete, want)
	}
	if want := 200 * time.Millisecond; rto.Gap != want {
		t.Errorf("got gap %s, want %s", rto.Gap, want)
	}
	if partial := report.NewRTO(begin(), steps()[:4]); partial.Complete || partial.Total != 0 || partial.Gap != 0 {
		t.Errorf("recovery without a write: got total %s and gap %s, want an incomplete RTO with neither", partial.Total, partial.Gap)
	}
}
