package etcdversion

// FirstWithStableFlags is the first minor version for which HasStableFlags is true.
const FirstWithStableFlags = "3.6"

// HasStableFlags reports whether flags such as --compaction-batch-limit and --snapshot-catchup-entries exist without the prefix
// "experimental".
func HasStableFlags(version string) bool { return IsAtLeast(version, FirstWithStableFlags) }

// TrimsLogInMemory reports whether etcd discards Raft entries from memory regardless of --snapshot-count (server/etcdserver/server.go).
func TrimsLogInMemory(version string) bool { return IsAtLeast(version, "3.6") }

// CanDelayCompaction reports whether etcd has a flag that delays its compactions. etcd 3.5.16 was the first that is known to. It is true
// for an unknown version.
func CanDelayCompaction(version string) bool { return !IsBefore(version, "3.5.16") }

// ChecksReadsOnEveryMember reports whether all members reject a transaction that reads a compacted or future revision. In older releases,
// only the member that serves the request does, and the others apply its writes (etcd-io/etcd#18667).
func ChecksReadsOnEveryMember(version string) bool { return IsAtLeast(version, "3.7") }

// RejectsShadowedVariables reports whether etcd exits if a setting is both a flag and a variable (verifyEnv in pkg/flags/flag.go).
func RejectsShadowedVariables(version string) bool { return IsAtLeast(version, "3.4.0") }

// RefusesCompactedHash reports whether etcd rejects a HashKV request for the revision at which it was compacted (etcd-io/etcd#16047 and
// etcd-io/etcd#16048).
func RefusesCompactedHash(version string) bool {
	return Backports{"3.4.27", "3.5.10"}.isMissingFrom(version)
}

// FirstToCheckClusterID is the first release that compares hashes only with the members of its own cluster, and not with those of a
// restored one, for example (server/etcdserver/corrupt.go).
const FirstToCheckClusterID = "3.5.10"

// FirstHardened is the first release for which IsHardened is true.
const FirstHardened = "3.7.4"

// IsHardened reports whether etcd is tested with misbehaving clients. Such clients can crash or corrupt earlier releases through bugs that
// have since been fixed, and a rehearsal would then end without testing the recovery.
func IsHardened(version string) bool { return IsAtLeast(version, FirstHardened) }
