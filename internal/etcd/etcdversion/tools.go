package etcdversion

// HasEtcdutl reports whether a release includes etcdutl, with its commands snapshot and defrag. Earlier releases restore with etcdctl.
func HasEtcdutl(version string) bool { return IsAtLeast(version, "3.5") }

// HasFullEtcdutl reports whether etcdutl also has its other commands for a data directory, such as hashkv.
func HasFullEtcdutl(version string) bool { return IsAtLeast(version, "3.6") }

// HasBothRestorers reports whether etcdctl can restore a snapshot although the release includes etcdutl.
func HasBothRestorers(version string) bool { return isOf(version, "3.5") }

// StatusCountsKeys reports whether `snapshot status` counts the keys, instead of the entries of all buckets.
func StatusCountsKeys(version string) bool { return IsAtLeast(version, "3.6.0") }

const (
	// FirstEtcdutlWithBump is the first release whose etcdutl has --bump-revision (etcd-io/etcd#16165).
	FirstEtcdutlWithBump = "3.5.10"
	// FirstMinorWithBump is the first minor version in which every release has that flag.
	FirstMinorWithBump = "3.6"

	firstEtcdctlWithBump = "3.4.27"
)

// LacksBump reports whether a release's restore command has no --bump-revision flag (etcd-io/etcd#16028).
func LacksBump(version string) bool {
	return Backports{firstEtcdctlWithBump, FirstEtcdutlWithBump}.isMissingFrom(version)
}

// EtcdutlCanBump reports whether a release has an etcdutl with --bump-revision. It is true for an unknown version.
func EtcdutlCanBump(version string) bool { return !IsBefore(version, FirstEtcdutlWithBump) }

// IgnoresLoneBumpFlag reports whether a restore ignores --bump-revision or --mark-compacted without the other flag (etcd 3.4's
// clientv3/snapshot/v3_snapshot.go).
func IgnoresLoneBumpFlag(version string) bool {
	minor, _, ok := parseRelease(version)
	return ok && minor == 4 && !LacksBump(version)
}

// RefusesEmptyDataDir reports whether a restore fails if the data directory exists but is empty.
func RefusesEmptyDataDir(version string) bool {
	minor, _, ok := parseRelease(version)
	return ok && minor < 5
}

// IgnoresKeyOrder reports whether `snapshot status` accepts a database whose keys are out of order. bbolt checks the order since 1.3.7.
func IgnoresKeyOrder(version string) bool {
	minor, patch, ok := parseRelease(version)
	return ok && (minor < 5 || minor == 5 && patch < 8)
}

// SavesWithoutChecksum reports whether `snapshot save` accepts a snapshot that lacks its checksum (hasChecksum in
// clientv3/snapshot/v3_snapshot.go).
func SavesWithoutChecksum(version string) bool { return Backports{"3.4.8"}.isMissingFrom(version) }
