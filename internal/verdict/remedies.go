package verdict

// RestoreAgain is the remedy for most findings. It is safe whatever their cause, because it results in one cluster with the data of one
// backup and deletes no existing data.
const RestoreAgain = "Stop etcd on every host. Restore every member from the same file into a new data directory, with the same new " +
	"--initial-cluster-token, and then start etcd. `etcd-drill runbook BACKUP` prints the commands. Keep the old data directories."

// ReadLogs is the next step if no specific one is known.
const ReadLogs = "Read the logs in the run directory, correct the cause, and repeat the test."

// NotRestoredText and CheckUnusedRestore are the problem and the remedy if a cluster still runs on the data that was backed up.
const (
	NotRestoredText    = "the cluster was not restored from this backup, and still runs on the data from which the backup was taken"
	CheckUnusedRestore = "If you have restored this backup, check that etcd's --data-dir and any --wal-dir are the directories that the " +
		"restore created. If you have restored an earlier one, specify that backup."
)

// BinaryValues is the hint for a user's script that may have failed on the workload's values.
const BinaryValues = "Check that the scripts do not treat values as text, because the workload's values are binary"

// The etcdctl commands that reclaim the space of old revisions. CompactCommand needs a revision. Without --physical, the defragmentation
// would start before the compaction has freed any pages.
const (
	CompactCommand = "compaction --physical --command-timeout 10m"
	DefragCommand  = "defrag --command-timeout 10m"
)

// UseNewToken is the remedy for a restore that has reused an ID.
const UseNewToken = "Use a new cluster token for each restore, and the same one for all of its members."
