package diagnose

import (
	"fmt"
	"slices"
)

// This file advises on members that belong to different clusters, none of which has quorum. Only a host's journal shows that a restore has
// a plan and can be undone.

func (c cluster) endSplit() (string, []Step) {
	const (
		undo    = "To go back, run `etcd-drill restore --undo` on the hosts that have been restored."
		summary = "The members belong to different clusters, as they do during an unfinished restore."
	)
	if waiting := c.members.where(c.awaitsPlan); len(waiting) > 0 {
		return fmt.Sprintf("The cluster has been restored on this host, but %s not joined it.", subject(waiting, "has", "have")),
			append(c.goTo(waiting),
				Step{Text: "If that has been done, the network may have failed. " + c.checkNetwork(), Alternative: true},
				Step{Text: undo + " If hosts are gone for good or have new addresses, do that, and restore again with --member.",
					Alternative: true})
	}
	if rivals := c.rivals(); len(rivals) > 0 && !c.isSplit && !c.isHalfRestored() {
		return fmt.Sprintf("%s as a cluster of its own, and the other members have no quorum.", subject(rivals[:1], "runs", "run")),
			c.choose(rivals[0])
	}
	steps := c.saveSnapshots(c.members.in(Separate))
	restored := c.restoredElsewhere()
	if c.isFreshlyRestored() {
		if d := c.Host.Data; d.Restored != 0 && d.Restored == d.Cluster {
			for _, m := range c.members.remote() {
				steps = append(steps, c.goWithPlan(m)...)
			}
			return summary, append(steps, Step{Text: undo, Alternative: true})
		}
		// The advice leads only to a host with more data, so it cannot go in a circle.
		restored = restored.where(func(m Member) bool { return m.Revision > c.members.local().Revision })
		if len(restored) == 0 && !c.isManaged() {
			return "The members belong to different clusters, as they do if they are not all restored with the same " +
				"--initial-cluster-token and --initial-cluster.", append(steps, c.restoreWithOneToken()...)
		}
	}
	steps = append(steps, Step{Text: "On a host that has been restored, diagnose shows how to finish a restore."})
	return summary, slices.Concat(steps, c.goTo(restored), c.restoreBackup("To start over with one cluster token"))
}

// isFreshlyRestored reports whether the member on this host has been restored, and its cluster has never had quorum.
func (c cluster) isFreshlyRestored() bool {
	local := c.members.local()
	if !local.Local || !c.Host.hasSeenFiles() {
		return false
	}
	return c.Host.Data.IsPristine || isWaiting(c.ownResponse()) && local.Revision != 1
}

// restoreWithOneToken returns the steps that restore the cluster from the data that has been restored on this host. They do not wait for
// the other members' files, because the user has already chosen this data, and restore keeps what it replaces.
func (c cluster) restoreWithOneToken() []Step {
	if len(c.Host.Commands.Stop) == 0 && c.Host.Data.Locked {
		return []Step{{Text: c.stopByHand()}, c.again()}
	}
	step := Step{
		Text:     "Restore the cluster again from this host's data, with one new token for all members.",
		commands: c.replayAndRestore([]string{"set -- " + c.ownFiles()}, c.memberFlag()),
		effect:   effect{action: "restore", target: c.Host.DataDir, isLocal: true},
	}
	return append(c.chooseMembers(), step, Step{Text: copyToOthers})
}

// restoreBackup returns the alternative that restores the user's backup. purpose starts its text.
func (c cluster) restoreBackup(purpose string, flags ...string) []Step {
	if c.Host == nil || c.Host.DataDir == "" || c.isManaged() {
		return []Step{{Text: purpose + ", restore every member from the same file.", Alternative: true}}
	}
	step := Step{
		Text:        purpose + ", set BACKUP to your backup, and run this:",
		Alternative: true,
		commands:    []string{c.restore(`"${BACKUP:?}"`, append(flags, c.memberFlag())...)},
		effect:      effect{action: "restore-backup", target: c.Host.DataDir, isLocal: true},
	}
	if len(c.members) == 1 {
		return []Step{step}
	}
	return []Step{step, {Text: copyToOthers, Alternative: true}}
}
