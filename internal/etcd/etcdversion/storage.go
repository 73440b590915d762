package etcdversion

// FirstWithStorageVersion is the first minor version for which HasStorageVersion is true.
const FirstWithStorageVersion = "3.6"

// HasStorageVersion reports whether etcd writes a storage version to its database and checks it at startup. Older servers start on any
// database.
func HasStorageVersion(version string) bool { return IsAtLeast(version, FirstWithStorageVersion) }

// UsesV2Store reports whether etcd reads its members from the v2 store, and tolerates other content there (Recover in etcd 3.5's
// server/etcdserver/api/membership/cluster.go). Later releases read the members from the database, and refuse to start on such content.
func UsesV2Store(version string) bool { return IsBefore(version, "3.6") }

// LacksRaftState reports whether etcd does not keep the term and the voters in its database up to date. etcd 3.4 leaves whatever a newer
// etcdutl has written.
func LacksRaftState(version string) bool { return IsBefore(version, "3.5") }

// MayLackLastWrite reports whether a database can have the index of a write without the write. That affects etcd 3.5.0 to 3.5.2.
func MayLackLastWrite(clusterVersion string) bool { return isOf(clusterVersion, "3.5") }

// StartsFromWALSnapshot reports whether etcd starts from the last Raft snapshot in the WAL, even if that snapshot has no file.
func StartsFromWALSnapshot(version string) bool { return IsAtLeast(version, "3.7") }

// StartsFromSnapshotFile reports whether etcd starts from the last Raft snapshot that also has a valid file. Neither this nor
// StartsFromWALSnapshot is certain for etcd 3.6.
func StartsFromSnapshotFile(version string) bool { return IsBefore(version, "3.6") }

// MayRefuseTruncatedWAL reports whether etcd is expected to exit if a record reaches beyond the end of the last WAL file. It is true for an
// unknown version.
func MayRefuseTruncatedWAL(clusterVersion string) bool { return !IsAtLeast(clusterVersion, "3.5") }

// ReopensDatabase reports whether etcd opens its database by its path again to save a snapshot (Tx.WriteTo in bbolt before 1.3.12 and
// 1.4.3). It is true for an unknown version.
func ReopensDatabase(version string) bool {
	return !IsAtLeast(version, "3.5.23") || isOf(version, "3.6") && IsBefore(version, "3.6.5")
}
