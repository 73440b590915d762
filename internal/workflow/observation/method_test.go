package observation

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func position(applied uint64, revision int64) compare.LogPosition {
	return compare.LogPosition{Cluster: 1, Applied: applied, Revision: revision}
}

// laggingSurvivor returns the facts about a young cluster that was forced from member 1, which had stopped at revision 200 and index 230.
func laggingSurvivor() recoveryFacts {
	return recoveryFacts{
		state: observe.State{
			Replaced:        true,
			MajorityWasDown: true,
			Rebuild:         &observe.Rebuild{Survivor: 1, Voters: []identity.MemberID{1, 2, 3}, Position: position(233, 200)},
			Trail:           compare.LogTrail{}.With(position(10, 2)).With(position(180, 150)).With(position(400, 300)),
		},
		origin: evidence.Origin{Revision: 200},
	}
}

func TestRecoveryMethod(t *testing.T) {
	seenAt := func(applied uint64, revision int64) func(*recoveryFacts) {
		return func(f *recoveryFacts) { f.state.Rebuild.Position = position(applied, revision) }
	}
	for name, c := range map[string]struct {
		change func(*recoveryFacts)
		want   recovery.Route
	}{
		"survivor that lags":              {func(*recoveryFacts) {}, recovery.RouteForce},
		"survivor that has every write":   {func(f *recoveryFacts) { f.state.Replaced = false }, recovery.RouteForce},
		"other clients have written":      {seenAt(1233, 1200), recovery.RouteForce},
		"frozen members were ended later": {func(f *recoveryFacts) { f.state.MajorityWasDown = false }, recovery.RouteForce},

		"restore with the old token":       {seenAt(3, 200), recovery.RouteRestore},
		"restore whose index has grown":    {seenAt(1003, 1200), recovery.RouteRestore},
		"restore with a bump":              {seenAt(500, 1_000_200), recovery.RouteRestore},
		"log that continues from too far":  {seenAt(215, 200), recovery.RouteRestore},
		"different cluster ID":             {func(f *recoveryFacts) { f.state.Rebuild.Position.Cluster = 2 }, recovery.RouteRestore},
		"keys that were put again":         {func(f *recoveryFacts) { f.origin.Renumbered = true }, recovery.RouteRestore},
		"data from before the observation": {func(f *recoveryFacts) { f.origin.Revision = compare.EmptyStore }, recovery.RouteRestore},
		"loss without a sole survivor":     {func(f *recoveryFacts) { f.state.Rebuild = nil }, recovery.RouteRestore},

		"restart or growth": {func(f *recoveryFacts) { f.state = observe.State{ListChanged: true} }, recovery.RouteRestart},
		"survivor that was the only voter": {
			func(f *recoveryFacts) { f.state.Rebuild.Voters = []identity.MemberID{1} }, recovery.RouteRestart,
		},
		"survivor that never restarted": {
			func(f *recoveryFacts) { f.stayedUp = []identity.MemberID{1} }, recovery.RouteRestart,
		},
		"majority that is still up": {func(f *recoveryFacts) {
			f.state.MajorityWasDown = false
			f.stayedUp = []identity.MemberID{2, 3}
		}, recovery.RouteRestart},
	} {
		facts := laggingSurvivor()
		c.change(&facts)
		if got := facts.method(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
