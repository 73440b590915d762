package etcdversion

// The releases that matter for members' entries in the database (unsafeSaveMemberToBackend in server/etcdserver/api/membership/store.go).
const (
	// FirstToLoseMemberUpdates is the first release that never updates an entry, and so forgets promotions and names (etcd-io/etcd#19557).
	FirstToLoseMemberUpdates = "3.5.1"
	// FirstToStoreMemberUpdates is the release that fixes this.
	FirstToStoreMemberUpdates = "3.5.20"
	// FirstToRepairInheritedMembers is the first release in which a new member does not inherit such entries with a Raft snapshot
	// (etcd-io/etcd#20793).
	FirstToRepairInheritedMembers = "3.5.24"
)

// LosesMemberUpdates reports whether etcd does not store a promotion, or the name of an added member, in its database. That later blocks
// the upgrade to 3.6.
func LosesMemberUpdates(version string) bool {
	return IsAtLeast(version, FirstToLoseMemberUpdates) && IsBefore(version, FirstToStoreMemberUpdates)
}

// MayLoseMemberUpdates reports whether LosesMemberUpdates is true for any release with a cluster version.
func MayLoseMemberUpdates(clusterVersion string) bool { return isOf(clusterVersion, "3.5") }

// MayCrashOnLeftoverRemoval reports whether every member can crash at the removal of a member that --force-new-cluster or an old restore
// has left in the database (etcd-io/etcd#20967).
func MayCrashOnLeftoverRemoval(version string) bool { return isOf(version, "3.6") }

// CanRemoveLeftover reports whether `etcdctl member remove` cures such a member, because etcd has no v2 store that must list it too.
func CanRemoveLeftover(version string) bool { return IsAtLeast(version, "3.7") }

// RefusesAddWhileDown reports whether strict-reconfig-check makes etcd reject every new member while a member is down (etcd-io/etcd#21640,
// mayAddMember in server/etcdserver/server.go).
func RefusesAddWhileDown(version string) bool {
	minor, _, isKnown := parseRelease(version)
	return Backports{"3.5.30", "3.6.11"}.isMissingFrom(version) || isKnown && minor < 5
}

// FirstTestedAddWhileDown is the oldest release on which a bug hunt adds a member while one is down.
// RefusesAddWhileDown is false for all later ones.
const FirstTestedAddWhileDown = "3.6.16"

// FirstWithDowngrade is the first minor version for which CanDowngrade is true.
const FirstWithDowngrade = "3.6"

// CanDowngrade reports whether `etcdctl downgrade` can lower the cluster version.
func CanDowngrade(version string) bool { return IsAtLeast(version, FirstWithDowngrade) }

// ReportsDowngrade reports whether a member can say whether a downgrade is enabled. The oldest such version is the oldest target of a
// downgrade.
func ReportsDowngrade(version string) bool { return IsAtLeast(version, "3.5") }
