package verify

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestAnApplicationsLostWritesAreItsLostRevisions(t *testing.T) {
	point := byApplication().restorePoint()
	for name, c := range map[string]struct {
		read      evidence.OtherChanges
		writes    int64
		isUnknown bool
	}{
		"nothing":            {evidence.OtherChanges{Revision: point}, 0, false},
		"later writes":       {evidence.OtherChanges{Revision: point + 20}, 20, false},
		"after a bump":       {evidence.OtherChanges{Revision: 1_000_005, StartRevision: 1_000_000}, 5, false},
		"an outdated number": {evidence.OtherChanges{Revision: point + 3, Incomplete: "unread"}, 3, true},
		"no number":          {evidence.OtherChanges{Incomplete: "unread"}, 0, true},
	} {
		w := byApplication()
		w.ev.OtherChanges = &c.read
		if loss := judged(t, w).Loss; loss.Writes != c.writes || (loss.Unknown != "") != c.isUnknown {
			t.Errorf("%s: got %+v, want %d writes, as a lower bound: %t", name, loss, c.writes, c.isUnknown)
		}
	}
}

func TestEachPutOfAKeyOutsideTheLedgerCounts(t *testing.T) {
	const point = 100
	kept := evidence.OtherKey{Key: "/mine", Create: 10, Mod: 50, Version: 4}
	for name, c := range map[string]struct {
		keys  []evidence.OtherKey
		start int64
		want  int64
	}{
		"unchanged":      {keys: []evidence.OtherKey{kept}},
		"overwritten":    {keys: []evidence.OtherKey{{Key: "/mine", Create: 10, Mod: 150, Version: 24}}, want: 20},
		"deleted":        {want: 1},
		"created":        {keys: []evidence.OtherKey{kept, {Key: "/new", Create: 101, Mod: 150, Version: 3}}, want: 3},
		"after a rewind": {keys: []evidence.OtherKey{kept, {Key: "/new", Create: 70, Mod: 71, Version: 2}}, start: 60, want: 2},
		"format 11":      {keys: []evidence.OtherKey{{Key: "/mine", Mod: 150}}, want: 1},
	} {
		ref := &reference{revision: point, keyspace: stream([]ledger.KeyValue{{Key: "/mine", Create: 10, Mod: 50, Version: 4}})}
		j := &judge{ref: ref, index: newLedgerIndex(ref, nil)}
		if got := j.lostOtherKeys(&evidence.OtherChanges{Revision: 200, StartRevision: c.start, Keys: c.keys}); got != c.want {
			t.Errorf("%s: got %d lost writes, want %d", name, got, c.want)
		}
	}
}

func TestALaterRecoveryDoesNotHideALoss(t *testing.T) {
	histories := []verdict.Verdict{{Outcome: verdict.Intact, Loss: verdict.Loss{Writes: 20}}, {Outcome: verdict.Intact}, {}}
	for _, isDown := range []bool{false, true} {
		if loss := SoFar(histories, isDown).Loss; loss.Writes != 20 || (loss.Unknown != "") != isDown {
			t.Errorf("got %+v, want 20 writes, as a lower bound: %t", loss, isDown)
		}
	}
}
