package report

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
