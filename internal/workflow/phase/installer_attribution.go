package phase

import (
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// installation is the time at which a member, which was not running, got a build.
type installation struct {
	member string
	build  int
	at     time.Time
}

// versionsDuring returns the versions with which a member can have responded during a period.
func (in *Installer) versionsDuring(member string, period ledger.Period) ledger.VersionRange {
	var oldest, newest int // the original members start on the first build
	for _, entry := range in.log {
		switch {
		case entry.member != member || entry.at.After(period.To):
		case entry.at.Before(period.From):
			oldest = entry.build
			newest = entry.build
		default:
			oldest = min(oldest, entry.build)
			newest = max(newest, entry.build)
		}
	}
	return ledger.VersionRange{Oldest: in.Builds[oldest].Version, Newest: in.Builds[newest].Version}
}

// attributeWatches notes the versions that served each watch, if steps have changed the members' builds.
func (d *Drill) attributeWatches(clients ledger.ClientHistory) ledger.ClientHistory {
	if d.inScenario() && d.history.installer.Plan.HasChangedBuilds() {
		for i, w := range clients.Watches {
			clients.Watches[i].Etcd = d.history.installer.versionsDuring(w.Member, w.Open)
		}
	}
	return clients
}

// lastVersion returns the version of the last of the run's builds.
func (d *Drill) lastVersion() string {
	if d.inScenario() {
		return d.history.installer.Builds[len(d.history.installer.Builds)-1].Version
	}
	return d.restoreEtcd.Version
}
