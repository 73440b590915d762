package report

// The advice about clients that every command gives for a restore.
const (
	// StopLockHolders applies before the restore. A restored lease restarts with its full TTL (server/lease/lessor.go, Promote), so a client
	// finds the lock that it held at the time of the backup.
	StopLockHolders = "Stop the clients that hold locks or elect a leader before you restore, because a former leader can find its old key " +
		"and take over."
	// StartLastLeaderFirst applies after the restore.
	StartLastLeaderFirst = "Keep clients that hold locks stopped until the restored leases have expired. " +
		"Then first start the client that held the lock last."
	// RestartPasswordClients applies if authentication is enabled. A simple token contains a Raft index, for which the server waits
	// (server/auth/simple_token.go, isValidSimpleToken), and a restore resets the index.
	RestartPasswordClients = "With authentication, clients that logged in with a password may hang until you restart them."
)

// RecoveryOrder returns the recovery methods in the order in which to try them, as a heading followed by one line per method. It summarizes
// docs/cluster-down.md.
func RecoveryOrder() []string {
	return []string{
		"A restore loses all writes made after the backup. Run etcd-drill diagnose, or try these in order:",
		"1) If most members still have their data, restart the members.",
		"2) If the cluster has quorum and a member is lost, replace that member.",
		"3) If only some keys are gone, copy them back with etcd-drill open.",
		"4) Otherwise, recover the WALs with etcd-drill replay, and run etcd-drill restore.",
	}
}
