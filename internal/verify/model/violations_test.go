package model

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestOldBuildHidesNoViolationOfTheNewOne(t *testing.T) {
	var j judge
	for _, version := range []string{"3.4.23", "3.4.23", "3.5.37"} {
		etcd := ledger.VersionRange{Oldest: version, Newest: version}
		j.checkOrder(ledger.Watch{Member: "m1", Etcd: etcd, OutOfOrder: ledger.OutOfOrder{Revision: 5, AfterProgress: true}})
	}
	if got := j.violations.list(); len(got) != 2 || got[1].Etcd.Oldest != "3.5.37" {
		t.Errorf("got %+v, want one violation for each version", got)
	}
}
