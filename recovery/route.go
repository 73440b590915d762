package recovery

// Route is a recovery method.
type Route string

// The recovery methods.
const (
	// RouteRestore restores every member from the same backup and starts them as a new cluster.
	RouteRestore Route = "restore"
	// RouteSeed restores one member from a backup as a new single-member cluster, then adds the other members.
	RouteSeed Route = "seed"
	// RouteForce starts one member on its existing data with --force-new-cluster, then re-adds the other members.
	RouteForce Route = "force-new-cluster"
	// RouteReplace replaces lost members while the cluster still has quorum.
	RouteReplace Route = "replace"
	// RouteRestart restarts the members on their existing data.
	RouteRestart Route = "restart"
	// RouteReplay applies the surviving write-ahead logs to an earlier snapshot, and then restores every member from the result. Its plan
	// is that of RouteRestore.
	RouteReplay Route = "replay"
)

// Routes returns all recovery methods.
func Routes() []Route {
	return []Route{RouteRestore, RouteSeed, RouteForce, RouteReplace, RouteRestart, RouteReplay}
}

// Known reports whether r is one of Routes.
func (r Route) Known() bool { return r.traits().text != "" }

// Text returns a one-line description of the recovery method.
func (r Route) Text() string { return r.traits().text }

// KeepsCluster reports whether the recovery method preserves the cluster ID. If it does, the ID cannot distinguish old members from new
// ones. A removed member is then rejected (with HTTP 410) only by peers that know about its removal.
func (r Route) KeepsCluster() bool { return r.traits().keepsCluster }

// NeedsSource reports whether the recovery method restores a backup.
func (r Route) NeedsSource() bool { return r.traits().needsBackup }

// Loses describes the acknowledged writes that the recovery method loses.
func (r Route) Loses() string { return r.traits().loses }

// LosesNothing reports whether the recovery method must preserve every acknowledged write.
func (r Route) LosesNothing() bool { return r.traits().lossless }

// routeTraits contains the properties of a recovery method.
type routeTraits struct {
	text         string
	loses        string
	keepsCluster bool
	needsBackup  bool
	lossless     bool
}

func (r Route) traits() routeTraits {
	switch r {
	case RouteRestore:
		return routeTraits{
			text:        "restore every member from the backup",
			needsBackup: true,
			loses:       "every write after the restore point",
		}
	case RouteSeed:
		return routeTraits{
			text:        "restore one member from the backup, then add the others",
			needsBackup: true,
			loses:       "every write after the restore point",
		}
	case RouteReplay:
		return routeTraits{
			text:        "apply the surviving WALs to an earlier snapshot, then restore every member from the result",
			needsBackup: true,
			loses:       "nothing if the WALs of a majority survive, and otherwise the writes that no surviving WAL marks as committed",
		}
	case RouteForce:
		return routeTraits{
			text:         "start one surviving member with --force-new-cluster, then add the other members",
			keepsCluster: true,
			loses:        "the writes that the surviving member had not yet marked as committed",
		}
	case RouteReplace:
		return routeTraits{
			text:         "remove the lost members and add new ones",
			keepsCluster: true,
			lossless:     true,
			loses:        "nothing, because the cluster still has quorum",
		}
	case RouteRestart:
		return routeTraits{
			text:         "restart the members with their existing data directories",
			keepsCluster: true,
			lossless:     true,
			loses:        "nothing, because the write-ahead logs of a quorum contain every acknowledged write",
		}
	}
	return routeTraits{}
}
