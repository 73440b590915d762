package restore

import "errors"

// The reasons for refusing a restore. The node is unchanged after each of them.
var (
	// ErrBadPlan means that a plan string is incomplete or mistyped.
	ErrBadPlan = errors.New("invalid plan")
	// ErrOtherBackup means that the plan was created for a different backup.
	ErrOtherBackup = errors.New("the backup does not match the plan")
	// ErrOtherMembers means that the plan was created for a different member list.
	ErrOtherMembers = errors.New("the member list does not match the plan")
	// ErrStalePlan means that the plan's revision is not safely above the highest revision seen.
	ErrStalePlan = errors.New("the plan's revision is too low")
	// ErrPlanUndone means that the plan was undone on this node.
	ErrPlanUndone = errors.New("the plan was undone on this node")
	// ErrSuperseded means that a later restore has replaced the plan's data on this node.
	ErrSuperseded = errors.New("the plan's data was replaced by a later restore on this node")
	// ErrKeptDataLost means that the data that an undo would put back has been removed or is incomplete.
	ErrKeptDataLost = errors.New("the old data is missing or incomplete")
	// ErrNoMembers means that the backup has no usable member list.
	ErrNoMembers = errors.New("cannot use the backup's member list")
	// ErrUnknownMember means that the local member is not in the member list.
	ErrUnknownMember = errors.New("unknown member")
	// ErrHasQuorum means that the old cluster is still working.
	ErrHasQuorum = errors.New("the old cluster still has quorum")
	// ErrQuorumUnknown means that enough members of the old cluster are running for quorum, but that they could not be read.
	ErrQuorumUnknown = errors.New("it is unknown whether the old cluster has quorum")
	// ErrOutsider means that a member of the old cluster is running, and that the plan would not replace it.
	ErrOutsider = errors.New("a member of the old cluster is still running but is not in the plan")
	// ErrUnidentified means that a server responds at a member's address, but does not reveal its cluster.
	ErrUnidentified = errors.New("cannot identify a running member")
	// ErrMemberLost means that the local member has already been part of the plan's cluster, and has lost its data since.
	ErrMemberLost = errors.New("this member has lost its data since the restore")
	// ErrNoWAL means that the local database has no WAL next to it, and that no WAL directory was specified.
	ErrNoWAL = errors.New("cannot find the member's WAL")
	// ErrOtherWAL means that the node was restored with a different WAL directory.
	ErrOtherWAL = errors.New("the WAL directory differs from the one used to restore this node")
	// ErrOtherPlan means that this node and the other members were restored with different plans.
	ErrOtherPlan = errors.New("the other members belong to a different cluster")
	// ErrRunning means that etcd is running on the data directory, and that the user must stop it.
	ErrRunning = errors.New("etcd is running on this data directory")
	// ErrUnfinished means that an interrupted restore or undo must be finished before a different one can start.
	ErrUnfinished = errors.New("an interrupted operation must be finished first")
	// ErrOwnProcedure means that the backup belongs to a distribution that has its own restore procedure.
	ErrOwnProcedure = errors.New("this distribution has its own restore procedure")
	// ErrNotConfirmed means that the user did not agree to the change.
	ErrNotConfirmed = errors.New("not confirmed")
	// ErrNothingToUndo means that the data directory has no record of the restore, or that a later restore must be undone first.
	ErrNothingToUndo = errors.New("cannot undo the restore")
)

// The risks, each of which is a reason for refusing a restore unless somebody accepts it.
var (
	// ErrUnrelatedData means that the local data is not from the backup's cluster.
	ErrUnrelatedData = errors.New("the local data does not share the backup's history")
	// ErrOtherMemberData means that the local data was written by a member other than the one that is being restored.
	ErrOtherMemberData = errors.New("the local data belongs to a different member")
	// ErrSecondPlan means that no plan was specified, although other members have been restored and this one could join them.
	ErrSecondPlan = errors.New("a new plan would separate this node from the members that have already been restored")
	// ErrV2Keys means that the local data or the backup's data directory has keys of the v2 API.
	ErrV2Keys = errors.New("the restore would drop the v2 API keys")
	// ErrCorruptDatabase means that the backup can be restored, but that its database is corrupt.
	ErrCorruptDatabase = errors.New("the backup's database is corrupt")
)
