package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file holds the membership repairs that need no shell on the member's host, which a crashing pod does not offer. All of them are
// alternatives. Their plain etcdctl commands pass the same rules as the scripts.

// isManaged reports whether a distribution changes the membership itself.
func (c cluster) isManaged() bool { return c.Host != nil && c.Host.Distribution != nil }

// replaceFromHere returns the steps that add a member on a different host again. One that is running may have writes to save first.
func (c cluster) replaceFromHere(m Member) []Step {
	mayHaveWrites := m.running && !m.is(NoData)
	if c.isManaged() || m.nameless || mayHaveWrites {
		return nil
	}
	e := effect{newcomer: m, removes: c.toRemoveFor(m), contacts: c.members.in(Serving).voters()}
	// Nothing on its host would remember a promotion, so it joins as a voter unless that costs the cluster its quorum.
	asLearner := m.Learner || !c.toleratesNewVoter(e.removes) && c.canJoinAsLearner(m)
	e.addsVoter = !asLearner
	var plain []string
	for _, removed := range e.removes {
		plain = append(plain, "etcdctl member remove "+removed.ID.String())
	}
	script := Step{Text: "This script does the same from here, unless the cluster has changed:", effect: e}
	script.commands = slices.Concat([]string{repeatFunction}, c.removeCommands(e.removes), c.addCommands(m, asLearner))
	script.effect.action = "add"
	script.effect.target = commas(m.PeerURLs)
	steps := []Step{{
		Text:    fmt.Sprintf("To add %s again without a shell on its host, run this on any healthy member:", m.Name),
		Script:  strings.Join(append(plain, "etcdctl "+addArguments(m, asLearner)), "\n"),
		refusal: m.Name + " cannot be added from here yet.",
		effect:  e,
	}, script, {
		Text:   "Then " + c.howToStart(m, e.removes) + c.versionHint(m) + " Run diagnose again when it has started.",
		effect: e,
	}}
	for i := range steps {
		steps[i].Alternative = true
	}
	return steps
}

// howToStart returns the end of a sentence that says how a member that has been added joins the cluster.
func (c cluster) howToStart(m Member, removes members) string {
	return fmt.Sprintf("move the member's old data aside, and start it with `--initial-cluster-state=existing --initial-cluster=%s`.",
		shell.Quote(c.initialCluster(m, removes)))
}

// startFromHere returns the settings for a member on a different host that has been added, but has not joined.
func (c cluster) startFromHere(m Member) []Step {
	if c.isManaged() {
		return nil
	}
	placeholder := ""
	if m.nameless {
		m.Name = c.configuredName(m)
	}
	if m.Name == "" {
		m.Name = "NAME"
		placeholder = " Replace NAME with its name."
	}
	return []Step{{Text: "Without a shell on that host, " + c.howToStart(m, nil) + placeholder, Alternative: true}}
}

// configuredName returns the name that this host's settings have for a member's peer URL, or "".
func (c cluster) configuredName(m Member) (name string) {
	if c.Host != nil {
		for _, entry := range c.Host.Configured {
			if overlap(entry.PeerURLs, m.PeerURLs) {
				name = entry.Name
			}
		}
	}
	return name
}

// absentees returns the other servers in this host's settings that are not in the member list.
func (c cluster) absentees() (list members) {
	if c.Host == nil {
		return nil
	}
	for _, entry := range c.Host.Configured {
		isListed := c.members.has(func(m Member) bool { return m.Name == entry.Name || overlap(m.PeerURLs, entry.PeerURLs) })
		if !isListed && !c.Host.isAt(entry) {
			list = append(list, Member{Name: entry.Name, PeerURLs: entry.PeerURLs, unlisted: true})
		}
	}
	return list
}

// complete returns the steps that give a healthy cluster its missing voters, one at a time.
func (c cluster) complete() (steps []Step) {
	if c.isManaged() || c.isDeclaredLost(c.members.local()) {
		return nil
	}
	for _, m := range c.members.in(Serving).where(func(m Member) bool { return m.Learner }) {
		steps = append(steps, c.promote(m))
	}
	if declared := c.absentees().where(c.isDeclaredLost); len(declared) > 0 {
		steps = append(steps, c.replaceFromHere(declared[0])...)
	}
	return steps
}
