package diagnose

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// etcd 3.6 and later take the member list from the database, which can have leftover members; see package memberfiles. Such an entry looks
// like a member that is down, but Raft does not count it, and on 3.6 its removal can crash every member.

// Membership is what the Raft state on this host says about the member list.
type Membership struct {
	// Leftovers are the listed members that Raft does not have.
	Leftovers []identity.MemberID
	// IsCurrent is set if the Raft state has been compared with the list of a cluster with quorum, so that there are no other leftovers.
	IsCurrent bool
}

// mayListLeftovers reports whether the member on this host responds, and lists a member that does not.
func (c cluster) mayListLeftovers() bool {
	local := c.members.local()
	isRunning := local.is(Serving, NoQuorum) && local.responds()
	isReadable := isRunning && c.Host.hasSeenFiles() && !c.isDetached()
	return isReadable && !etcdversion.UsesV2Store(local.response.Status.Version) &&
		c.members.listed().has(func(m Member) bool { return !m.is(Serving, NoQuorum) })
}

// readMembership compares the member list with the WAL of the running member on this host. It returns the zero value if that fails.
func (c cluster) readMembership() Membership {
	local := c.members.local()
	files, err := memberfiles.Read(memberfiles.At(c.Host.DataDir, c.Host.WALDir), nil)
	if err != nil { // every removal then has a warning
		return Membership{}
	}
	defer files.Close()
	if files.WAL == nil || files.WAL.Member != local.ID || files.WAL.Cluster != c.view.cluster {
		return Membership{}
	}
	v := viewOf(local.response)
	if local.is(Serving) {
		v = c.view
	}
	var listed []identity.MemberID
	for _, entry := range v.list {
		listed = append(listed, identity.MemberID(entry.ID))
	}
	leftovers, ok := files.LeftoversAmong(listed, v.applied)
	return Membership{Leftovers: leftovers, IsCurrent: ok && local.is(Serving)}
}

// separateLeftovers takes the leftovers out of the members, so that no advice counts, restores or removes them.
func (c *cluster) separateLeftovers() {
	if c.Host == nil {
		return
	}
	isLeftover := func(m Member) bool {
		return slices.Contains(c.Host.Data.Membership.Leftovers, m.ID) && !m.Local && !m.is(Serving)
	}
	c.leftovers = c.members.where(isLeftover)
	c.members = slices.DeleteFunc(c.members, isLeftover)
	for i := range c.leftovers {
		c.leftovers[i].Detail = "leftover: Raft does not have this member"
	}
}

// leftoverNotes names the leftovers whatever the advice is.
func (c cluster) leftoverNotes() []string {
	if len(c.leftovers) == 0 {
		return c.duplicateNotes()
	}
	var names []string
	for _, m := range c.leftovers {
		names = append(names, fmt.Sprintf("%s (%s)", m.Name, m.ID))
	}
	return []string{fmt.Sprintf("According to this host's Raft state, the cluster does not have %s. --force-new-cluster or an old restore "+
		"can leave such a member in the database (etcd-io/etcd#20967). %s.", series(names), c.leftoverCure())}
}

// canRemoveLeftovers reports whether every member is known to run a release that survives the removal of a leftover. A member that is down
// would apply the removal later, unless it is lost.
func (c cluster) canRemoveLeftovers() bool {
	return c.members.hasQuorum() && !c.members.listed().has(func(m Member) bool {
		return m.duplicateOf == 0 && !m.isLost() && !etcdversion.CanRemoveLeftover(m.response.Status.Version)
	})
}

func (c cluster) leftoverCure() string {
	if c.canRemoveLeftovers() {
		return memberfiles.RemoveLeftovers
	}
	return memberfiles.RestoreWithoutLeftovers
}

// describeLeftovers advises on a cluster whose real members are all healthy.
func (c cluster) describeLeftovers() (string, []Step) {
	summary := fmt.Sprintf("The cluster has quorum, but its member list has %s.", count(len(c.leftovers), "leftover member"))
	steps := []Step{{Text: "No member needs to be restarted or replaced."}}
	if !c.canRemoveLeftovers() {
		return summary, append(steps, c.restoreWithoutLeftovers()...)
	}
	return summary, append(steps, c.removeLeftovers(), c.again())
}

// removeLeftovers returns the step that corrects the member list. It cannot cost quorum, because Raft does not count leftovers.
func (c cluster) removeLeftovers() Step {
	return c.request("remove-leftovers", commas(c.leftovers.names()), "Remove "+series(c.leftovers.names())+" from the member list.",
		slices.Concat([]string{repeatFunction}, c.removeCommands(c.leftovers))...)
}

// restoreWithoutLeftovers returns the alternative that corrects the member list from a snapshot of the member on this host.
func (c cluster) restoreWithoutLeftovers() []Step {
	local := c.members.local()
	servesSnapshots := local.is(Serving) && local.responds() && !local.Learner
	if !servesSnapshots || c.isManaged() || len(c.Host.Commands.Stop) == 0 {
		return nil
	}
	file := c.snapshotFile(local)
	step := Step{
		Text: "To correct the list, first stop all clients, because their later writes would be lost. Then save a snapshot and restore " +
			"it with this script. Copy the snapshot to any other hosts, and run the command that restore prints on each of them.",
		Alternative: true,
		commands:    append(c.snapshotCommands(file), c.restore(file, "--force", c.memberFlag())),
		effect:      effect{action: "drop-leftovers", target: c.Host.DataDir, isLocal: true, contacts: members{local}},
		refusal:     "The list cannot be corrected yet.",
	}
	return append(c.chooseMembers(), step)
}

// requireRealMembers completes rule 1. etcd counts leftovers as voters that are not connected. If it then refuses to add a member, a
// replacement would stop after its removal (mayAddMember in server/etcdserver/server.go).
func (c cluster) requireRealMembers(e effect) []Step {
	isAddition := e.addsVoter || e.newcomer.Name != ""
	if !isAddition || !c.view.running || len(c.leftovers.voters()) == 0 {
		return nil
	}
	serving := c.members.in(Serving).voters()
	isStrict := serving.has(func(m Member) bool {
		return !m.responds() || etcdversion.RefusesAddWhileDown(m.response.Status.Version)
	})
	listed := len(c.members.voters()) + len(c.leftovers.voters()) - len(e.removes.voters()) + 1
	if !isStrict && len(serving.without(e.newcomer)) > listed/2 {
		return nil
	}
	if c.canRemoveLeftovers() {
		return []Step{c.removeLeftovers(), c.again()}
	}
	return []Step{{Text: fmt.Sprintf("This cluster accepts no new member while its list has a leftover member. "+
		"Stop the clients, save a snapshot, "+
		"and stop etcd on every host. Then restore the snapshot with `%s restore FILE --member %s`.",
		c.Program, shell.Quote(c.memberList(c.restorable())))}}
}

// removalWarning returns the sentences that must precede the removal of members that may be leftovers, or "".
func (c cluster) removalWarning(removes members) string {
	isAffected := func(m Member) bool {
		return !m.responds() || etcdversion.MayCrashOnLeftoverRemoval(m.response.Status.Version)
	}
	isChecked := c.Host != nil && c.Host.Data.Membership.IsCurrent
	doubtful := removes.where(func(m Member) bool { return !m.response.Quorum || m.is(Separate) })
	if isChecked || len(doubtful) == 0 || !c.members.in(Serving).has(isAffected) {
		return ""
	}
	return fmt.Sprintf("Warning: etcd 3.6 can list members that --force-new-cluster or an old restore has left in its database, and removing "+
		"one can crash every member. This host's files cannot rule that out for %s. If this cluster has ever been forced or restored, "+
		"first run diagnose as root on a healthy member's host, and stop if it reports a leftover member.", series(doubtful.names()))
}
