package diagnose

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file advises on members whose histories differ.

// choose returns the steps with which the user decides between the cluster's history and that of a member.
func (c cluster) choose(m Member) []Step {
	others := c.members.listed().where(func(other Member) bool { return other.Name != m.Name && !other.is(Separate) })
	describe := func(revision int64) string {
		if revision == 0 {
			return "an unknown revision"
		}
		return fmt.Sprint("revision ", revision)
	}
	steps := append(c.saveSnapshots(members{m}), Step{Text: fmt.Sprintf("%s is at %s, and may have writes that the cluster, which is at %s, "+
		"lacks. Only one of the two histories can continue.", m.Name, describe(m.Revision), describe(c.view.revision))})
	keepCluster := Step{
		Text:        fmt.Sprintf("To keep the data of %s, and set that of %s aside:", series(others.names()), m.Name),
		Script:      c.diagnoseHere(members{m}),
		Alternative: true,
	}
	keepMember := Step{Text: fmt.Sprintf("To keep the data of %s instead, restore it with `etcd-drill restore --force`.", m.Name)}
	isStoppedHere := m.Local && !m.running
	switch takesOver := len(others) > 0 && c.canTakeOver(m); {
	case m.Local && (isStoppedHere || !takesOver) && c.hasOwnFiles() && c.members.hasQuorum():
		keepMember = c.keepOwnFiles()
	case !takesOver && !m.Local:
		keepMember = c.goTo(members{m})[0]
		keepMember.Text = fmt.Sprintf("To keep the data of %s instead, run this on its host:", m.Name)
		keepMember.Script = c.diagnose(c.running(), c.login())
	case takesOver:
		keepMember.Text = fmt.Sprintf("To keep the data of %s instead, run this on the host of each other member:", m.Name)
		keepMember.Script = c.diagnose([]string{m.ClientURL}, c.login(), lostFlag(others.names()))
		if !others.local().Local {
			keepMember.On = others[0].Name
		}
	}
	keepMember.Alternative = true
	if !m.Local && c.view.quorum {
		keepCluster.On = m.Name
		keepCluster.Text = fmt.Sprintf("To keep the data of %s, run this on the host of %s:", series(others.names()), m.Name)
		keepCluster.Script = c.diagnose(c.running(), c.login(), lostFlag([]string{c.wordFor(m)}))
	}
	return append(steps, keepCluster, keepMember)
}

// canTakeOver reports whether the other members could join a member that runs separately, which needs no restore.
func (c cluster) canTakeOver(m Member) bool {
	works := m.responds() && m.response.Quorum
	return works && (len(c.view.list) == 1 || m.Revision >= c.view.revision)
}

// rivals returns the members that run as clusters of their own and may be what the user wants to keep, as after a restore to one member.
func (c cluster) rivals() members {
	return c.members.in(Separate).where(func(m Member) bool {
		mayBeNewer := m.Revision == 0 || m.Revision > 1 && m.Revision >= c.view.revision
		return m.runsAlone() && mayBeNewer && !c.isDeclaredLost(m)
	})
}

// stopImpostors returns the steps for the members that have restarted without their data. One that runs alone acknowledges writes that
// will be lost, and keeps a new member from joining (ValidateClusterAndAssignIDs in etcd's membership package). One that waits for the
// others would vote for a member that lacks writes.
func (c cluster) stopImpostors() []Step {
	rivals := c.rivals().names()
	impostors := c.members.listed().where(func(m Member) bool {
		isDispensable := m.runsAlone() && !c.view.partial && !slices.Contains(rivals, m.Name)
		return m.running && (m.is(NoData) || isDispensable)
	})
	var steps []Step
	for _, m := range impostors {
		text := m.Name + " acknowledges writes as a separate cluster, and the recovered cluster will not have them. Stop it first."
		if m.is(NoData) {
			text = m.Name + " could help to elect a leader that lacks writes. Unless this is a new cluster, stop it first."
		}
		if m.Local {
			steps = slices.Concat(c.saveSnapshots(members{m}), []Step{c.control("stop", text, c.Host.Commands.Stop)}, steps)
			continue
		}
		there := c.goTo(members{m})[0]
		if len(c.running()) == 0 && m.is(Separate) { // nothing may lead from there to this cluster; see stopDeclared
			there.Script = c.diagnose(nil, c.login(), lostFlag(append(c.knownLost(m), m.Name)))
		}
		steps = append(steps, Step{Text: text}, there)
	}
	return steps
}

// checkStray returns the step for a server that has a different name than this host's settings have for its address. It may be an
// unrelated etcd on the ports of a member that still has its data.
func (c cluster) checkStray() (steps []Step) {
	for _, m := range c.members.remote().in(Serving) {
		if name := c.configuredName(m); name != "" && name != m.Name {
			steps = append(steps, Step{
				On:     name,
				Text:   fmt.Sprintf("The etcd at %s is named %s, not %s. First run this on that host:", commas(m.PeerURLs), m.Name, name),
				Script: c.diagnose(nil, c.login(), lostFlag(c.knownLost(Member{Name: name}))),
			})
		}
	}
	return steps
}

// stopDeclared returns the alternative for a healthy cluster of one that a different host has recognized as an impostor.
func (c cluster) stopDeclared() []Step {
	local := c.members.local()
	if len(c.members) > 1 || !local.Local || !c.isDeclaredLost(local) {
		return nil
	}
	steps := append(c.saveSnapshots(c.members),
		c.control("stop", "If diagnose on a different host has told you to stop this member:", c.Host.Commands.Stop),
		Step{Text: "Then go back to that host, and run:", Script: c.diagnose(nil, c.login(), lostFlag(c.Lost))})
	for i := range steps {
		steps[i].Alternative = true
	}
	return steps
}

func (c cluster) compareMembers() (string, []Step) {
	const summary = "The members may have different data, and it is not clear whose is correct."
	steps := c.saveSnapshots(c.members)
	local := c.members.local()
	ahead := c.members.in(Ahead)
	if len(ahead) == 0 {
		steps = append(steps, Step{Text: "Compare the members' data with `etcd-drill inspect` and `etcd-drill open`. Then run " +
			"`etcd-drill restore --force` with the correct data. " + copiesLeader})
		if local.is(Serving) && c.hasOwnFiles() {
			steps = append(steps, c.keepOwnFiles())
		}
		return summary, steps
	}
	const cause = "The other members may have been restored, or have restarted without their data."
	if !local.is(Ahead) || c.Host.DataDir == "" {
		steps = append(steps, Step{Text: subject(ahead, "has", "have") + " data that the cluster may lack. " + cause})
		return summary, append(steps, c.goTo(ahead)...)
	}
	verb := "start"
	if c.Host.Data.Locked {
		verb = "restart"
	}
	warning := []Step{{Text: fmt.Sprintf("Do not %s %s, and keep %s. %s", verb, local.Name, shell.Path(c.Host.DataDir), cause)}}
	if c.lineageOf(local).IsUndecided && !c.isAhead() {
		warning[0].Text = fmt.Sprintf("No key of %s could be compared with the cluster's. Clients may have changed or deleted them all. %s",
			local.Name, cause)
		warning = append(warning, c.startUnconfirmed()...)
	}
	return summary, slices.Concat(steps, warning, []Step{c.keepCluster(), c.keepOwnFiles()})
}

// askForComparison advises on a member whose comparison with the cluster did not run.
func (c cluster) askForComparison(m Member) (string, []Step) {
	err := c.lineageOf(m).Err
	summary := fmt.Sprintf("The keys of %s could not be compared with the cluster's: %s.", m.Name, reason(err))
	wait := "Do not start or replace " + m.Name + " yet. "
	if errors.Is(err, errNoLogin) {
		return summary, []Step{{Text: wait + addLogin}}
	}
	steps := []Step{{Text: wait + "Check the credentials, the network, and the load on the members' hosts."}, c.again()}
	if m.Local && c.Host.isAtRest() { // a large database may never be read in time
		steps = slices.Concat(steps, c.startUnconfirmed(), []Step{c.keepCluster()})
	}
	return summary, steps
}

// startUnconfirmed returns the alternative with which the user vouches for the history of the member on this host, if it can start.
func (c cluster) startUnconfirmed() []Step {
	local := c.members.local()
	if state, _ := c.stateOfData(local); state != Stopped || local.unlisted {
		return nil
	}
	step := c.control("start-unconfirmed", fmt.Sprintf("If you know that no member has been restored or has lost its data since %s "+
		"stopped, start it.", local.Name), c.Host.Commands.Start)
	step.Alternative = true
	return []Step{step}
}

// keepCluster returns the alternative that gives up the files on this host.
func (c cluster) keepCluster() Step {
	local := c.members.local()
	return Step{
		Text:        fmt.Sprintf("To keep the data of the other members, and set that of %s aside:", local.Name),
		Script:      c.diagnoseHere(members{local}),
		Alternative: true,
	}
}

// keepOwnFiles returns the alternative that replaces a working cluster with the files on this host.
func (c cluster) keepOwnFiles() Step {
	step := c.restoreFromFiles("To keep the data of "+c.members.local().Name+" instead, restore the cluster from it:", "--force")
	if len(c.Host.Commands.Stop) == 0 && c.Host.Data.Locked { // a running member's WAL would be incomplete
		return Step{Text: "To keep the data of " + c.members.local().Name + " instead, stop etcd on this host, and run diagnose again.",
			Alternative: true}
	}
	if omitted := c.omitted(); len(omitted) > 0 {
		step.Text = fmt.Sprintf("%s. The script omits %s, unless you first set MEMBERS to NAME=PEER-URL for each member, separated by commas.",
			strings.TrimSuffix(step.Text, ":"), series(omitted.names()))
	}
	step.effect.action = "overrule"
	step.effect.restores = false // the other members are known to have a different history
	step.Alternative = true
	return step
}

const copiesLeader = "A member that was replaced recently has only copied its leader, so it does not confirm the leader's data."

// isHalfRestored reports whether a restored cluster waits for members that have not been restored.
func (c cluster) isHalfRestored() bool {
	if c.members.local().is(Stopped, Hung) && !c.isSplit && !c.isBehindRestore() {
		return false
	}
	return len(c.members.where(c.awaitsPlan)) > 0 || len(c.restoredElsewhere()) > 0 && !c.members.local().is(NoQuorum)
}

// awaitsPlan reports whether this host has restored the cluster, and a different member has never run in it.
func (c cluster) awaitsPlan(m Member) bool {
	isPlanned := m.unstarted && !m.nameless && !m.Local // a member that is added later has no name until it starts
	isAbsent := !m.running || m.isLost()
	return c.isRestoredHere() && isPlanned && isAbsent
}

// isRestoredHere reports whether the running cluster is the one that the last restore on this host has created.
func (c cluster) isRestoredHere() bool {
	if c.Host == nil || c.Host.Data.Restored == 0 {
		return false
	}
	return c.view.running && c.view.cluster == c.Host.Data.Restored
}

// restoredElsewhere returns the members on other hosts that have been restored, and wait for their first quorum.
func (c cluster) restoredElsewhere() members {
	responses := slices.Collect(maps.Values(c.Responses))
	return c.members.remote().where(func(m Member) bool {
		return slices.ContainsFunc(responses, func(r probe.Response) bool { return isWaiting(r) && r.Revision > 1 && r.IsAt(m.PeerURLs) })
	})
}

func (c cluster) finishRestore() (string, []Step) {
	const summary = "A restore or an undo on this host has been interrupted, so etcd cannot start."
	step := Step{Text: "Run the same `etcd-drill restore` command again."}
	if repeat := c.Host.Data.Repeat; len(repeat) > 0 { // restore checks its own preconditions
		step.commands = []string{c.restore(shell.Join(repeat...))}
		step.effect.isLocal = true
	}
	return summary, []Step{step}
}
