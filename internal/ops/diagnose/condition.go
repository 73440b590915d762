package diagnose

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// Condition is what is wrong with a cluster. If several things are, it is the one to fix first. The values are part of the JSON output.
type Condition string

// The conditions that follow from the members' states alone.
const (
	Healthy          Condition = "healthy"
	Unknown          Condition = "unknown"
	Degraded         Condition = "degraded"           // the cluster has quorum, but a member does not respond
	MembersDown      Condition = "members-down"       // the cluster has no quorum, but restarting members may restore it
	MemberLost       Condition = "member-lost"        // a minority must be replaced
	MemberNotStarted Condition = "member-not-started" // a member was added but never started
	QuorumLost       Condition = "quorum-lost"        // a majority has lost its data, but not every member
	NoDatabase       Condition = "no-database"        // every member has lost its data
	Certificates     Condition = "certificates"
	Partition        Condition = "partition" // members are running, but are not connected
	Inconsistent     Condition = "inconsistent"
)

// The other conditions.
const (
	Stalled           Condition = "stalled" // members are connected, but do not serve reads
	Split             Condition = "split"   // several clusters have several members each
	NoSpaceAlarm      Condition = "nospace-alarm"
	CorruptAlarm      Condition = "corrupt-alarm"
	DiskFull          Condition = "disk-full"
	DiskError         Condition = "disk-error"
	BadSettings       Condition = "settings"
	UnfinishedRestore Condition = "unfinished-restore"
	MemberJoining     Condition = "member-joining" // the member on this host has been started as a new member
)

// ConditionOf returns the condition of a cluster whose members have the given states.
//
// The order of the cases puts steps that lose nothing first. A member counts as lost only if that was observed or the user has said so,
// so a restore is advised only if no restart can bring quorum back.
func ConditionOf(all []Member) Condition {
	list := members(all)
	has := func(states ...State) bool { return len(list.in(states...)) > 0 }
	voters := list.voters()
	remaining := voters.where(func(m Member) bool { return !m.isLost() })
	switch {
	case len(voters) == 0:
		return Unknown
	case has(Ahead):
		return Inconsistent
	case has(Rejected):
		return Certificates
	case !list.has(func(m Member) bool { return !m.isLost() && (m.votes() || !m.is(NotStarted)) }):
		return NoDatabase
	case len(remaining) < list.majority() && !list.hasQuorum():
		return QuorumLost
	case has(Unchecked):
		return Unknown
	case list.local().is(NotStarted) && (list.hasQuorum() || !has(Down, Silent)):
		return MemberNotStarted
	case !list.hasQuorum() && len(voters.in(NoQuorum)) >= list.majority():
		return Partition
	case has(Down, Silent, Stopped, Hung) && list.hasQuorum():
		return Degraded
	case has(Down, Silent, Stopped, Hung):
		return MembersDown
	case has(NotStarted):
		return MemberNotStarted
	case has(NoQuorum) && (list.hasQuorum() || !has(Unreachable)):
		return Partition
	case len(list.where(Member.isLost)) > 0 && list.hasQuorum():
		return MemberLost
	case has(Unreachable):
		return Unknown
	}
	return Healthy
}

// condition refines ConditionOf with the facts about this host and about the cluster as a whole.
func (c cluster) condition() Condition {
	if condition := cmp.Or(c.hostCondition(), c.contradiction()); condition != "" {
		return condition
	}
	condition := ConditionOf(c.members)
	local := c.members.local()
	needsRepair := local.is(Stopped, Hung) || local.isLost()
	switch {
	case c.view.partial && local.is(Hung): // its files will show which cluster it belongs to
		return MembersDown
	case !c.members.hasQuorum() && c.hasSeveralClusters():
		return Split
	case c.hasDifferences() && len(c.members.in(Corrupt)) == 0:
		return Inconsistent
	case c.mayOverlookSurvivor(condition), len(c.unconfirmed()) > 0:
		return Unknown
	case condition == NoDatabase && c.hasDatabase():
		return QuorumLost
	case c.mayHaveFoundImpostor():
		return Unknown
	case c.isJoining():
		return MemberJoining
	case condition == MemberLost && c.hasAlarm("CORRUPT") && len(c.Hashes) < len(c.members.voters().in(Serving)):
		return Inconsistent
	case c.hasAlarm("NOSPACE") && c.members.hasQuorum() && !needsRepair:
		return NoSpaceAlarm
	case condition == Partition && c.isConnected():
		return Stalled
	case condition != Healthy:
		return condition
	case c.hasAlarm("CORRUPT") && len(c.Hashes) == len(c.members.voters()):
		return CorruptAlarm
	case c.hasAlarm("CORRUPT"):
		return Inconsistent
	case len(c.members.where(Member.responds)) == 0 || len(c.strangers()) > 0 || c.mayBeDetached():
		return Unknown
	case len(c.leftovers) > 0:
		return Degraded
	}
	return Healthy
}

func (c cluster) hasSeveralClusters() bool {
	return c.isSplit || c.isHalfRestored() || len(c.rivals()) > 0
}

// mayOverlookSurvivor reports whether a condition that calls for a restore rests only on this host's settings. kubeadm's nodes list only
// those that existed when they joined.
func (c cluster) mayOverlookSurvivor(condition Condition) bool {
	if !c.view.partial {
		return false
	}
	return condition == QuorumLost || condition == NoDatabase && !c.isDeclaredLost(c.members.local())
}

// mayHaveFoundImpostor reports whether this host's settings lead only to a cluster of one, which may be a member that has restarted empty.
func (c cluster) mayHaveFoundImpostor() bool {
	local := c.members.local()
	if !local.is(Removed) || len(c.view.list) != 1 || !c.view.running {
		return false
	}
	isChosen := len(c.URLs) > 0 || c.isDeclaredLost(local) || c.Host.Data.JoinsAs != ""
	return !isChosen && !c.Host.wasRemovedFrom(c.view)
}

// hostCondition returns the problem on this host that must be fixed before anything else, or "".
func (c cluster) hostCondition() Condition {
	h := c.Host
	if h == nil {
		return ""
	}
	isServing := c.members.local().is(Serving)
	switch {
	case h.Data.Unfinished:
		return UnfinishedRestore
	case c.isDetached(): // the advice for any other problem may include a restart
		return BadSettings
	case len(c.problems(node.ProblemCertificate, node.ProblemClient)) > 0:
		return Certificates
	case h.Data.Full != "":
		return DiskFull
	case c.hasUnreadFiles():
		return Unknown
	case h.Data.Err != nil && !errors.Is(h.Data.Err, fs.ErrPermission) && !isServing:
		return DiskError
	case len(c.wrongSettings()) > 0, len(c.misplaced()) > 0, c.hasMisplacedWAL():
		return BadSettings
	}
	return ""
}

// wrongSettings returns the problems that keep the member on this host from starting, or from starting correctly.
func (c cluster) wrongSettings() []node.Problem {
	var kinds []node.ProblemKind
	if len(c.members) > 1 {
		kinds = append(kinds, node.ProblemForceNew)
	}
	if len(c.members) > 1 || !c.members.local().running {
		kinds = append(kinds, node.ProblemFlag, node.ProblemAddress)
	}
	if c.Host != nil && c.Host.Data.Err == nil && !c.Host.Data.Locked {
		kinds = append(kinds, node.ProblemOwner, node.ProblemVersion, node.ProblemDirectory)
	}
	return c.problems(kinds...)
}

// hasUnreadFiles reports whether the advice depends on this host's files, but reading them has timed out.
func (c cluster) hasUnreadFiles() bool {
	return c.Host != nil && errors.Is(c.Host.Data.Err, errStalled) && !c.members.local().is(Serving)
}

// problems returns the problems of the given kinds that keep the member on this host from working. A doubtful certificate counts only if
// the member has no quorum and a TLS connection has failed.
func (c cluster) problems(kinds ...node.ProblemKind) []node.Problem {
	if c.Host == nil {
		return nil
	}
	failedTLS := !c.members.local().is(Serving) && c.hasFailedTLS()
	return slices.DeleteFunc(slices.Clone(c.Host.Problems), func(p node.Problem) bool {
		isConfirmed := p.Kind == node.ProblemCertificate && failedTLS
		counts := p.Certain || p.Kind == node.ProblemClient || isConfirmed
		return !slices.Contains(kinds, p.Kind) || !counts
	})
}

// isConnected reports whether the metrics show that all running members are connected to each other.
func (c cluster) isConnected() bool {
	running := c.members.in(Serving, NoQuorum)
	return !slices.ContainsFunc(running, func(m Member) bool { return len(c.unlinked(m)) > 0 }) &&
		slices.ContainsFunc(running, func(m Member) bool { return m.response.Links != nil })
}

// unlinked returns the running members that m is known not to be connected to.
func (c cluster) unlinked(m Member) members {
	return c.members.in(Serving, NoQuorum).where(func(other Member) bool {
		return m.response.Links != nil && other.ID != m.ID && !m.response.Links[other.ID]
	})
}
