package diagnose

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file holds the safety rules. The advice for a condition only proposes steps, and declares what each of them would do.
//
//  1. No membership change costs a working cluster its quorum.
//  2. A member's data is set aside only if a working cluster has its history (see lineage.go), or the user has chosen against it. That
//     choice is never made for the user. restore needs no rule, because it asks for confirmation and can be undone.
//  3. A cluster is restored only when every voter and learner is accounted for, and from all files on hand.
//  4. A cluster is healthy only if it is the one that this host's data and settings describe.
//  5. A script checks these rules again before its first change.
//  6. A member without usable data is started only to join a cluster.

// effect is what a step's commands do.
type effect struct {
	// action names a step that changes etcd or its data, and target identifies what it applies to. Neither may depend on how far the step's
	// own commands have got. action is empty for a step that only saves files.
	action string
	target string
	// isLocal is set if the commands must run on this host.
	isLocal bool
	// contacts lists the members to which the commands send requests.
	contacts members

	removes   members
	addsVoter bool
	// newcomer is the member that joins without data, with the name and peer URLs that it will have. It is the zero value if there is none.
	// If it is on this host, it is stopped and its data is set aside.
	newcomer Member
	restores bool
	// starts is set if the member on this host is started on its files as they are.
	starts bool
}

// vet returns the steps up to the first one that breaks a rule, followed by what the user must find out or decide instead.
func (c cluster) vet(proposed []Step) (steps []Step) {
	rules := []func(effect) []Step{
		c.requireLogin, c.requireRealMembers, c.requireHistory, c.requireQuorum, c.requireSource, c.requireVersion, c.requireAllMembers,
		c.requireData,
	}
	var warned string
	for _, step := range proposed {
		for _, rule := range rules {
			instead := rule(step.effect)
			if instead != nil && step.refusal != "" {
				step = Step{Text: step.refusal + " " + instead[0].Text, Alternative: true}
			} else if instead != nil && step.Alternative {
				step = Step{}
			} else if instead != nil {
				return append(steps, slices.DeleteFunc(c.vet(instead), func(s Step) bool {
					return s.Script != "" && slices.ContainsFunc(steps, func(earlier Step) bool { return earlier.Script == s.Script })
				})...)
			}
		}
		if len(step.commands) > 0 {
			step.Script = script(c.preconditions(step.effect), step.commands)
		}
		if warning := c.removalWarning(step.effect.removes); warning != "" && warning != warned {
			steps = append(steps, Step{Text: warning})
			warned = warning
		}
		if step.Text != "" {
			steps = append(steps, step)
		}
	}
	return steps
}

// requireLogin keeps a script from failing halfway for lack of a user.
func (c cluster) requireLogin(e effect) []Step {
	if c.User != "" || !e.contacts.has(func(m Member) bool { return m.needsLogin }) {
		return nil
	}
	return []Step{{Text: "The next step needs a login, because authentication is enabled. " + addLogin}}
}

const addLogin = "Export ETCD_DRILL_PASSWORD, and run this command again with --user and a user that has the root role."

// requireQuorum is rule 1. It counts only the voters that have proved to be serving.
func (c cluster) requireQuorum(e effect) []Step {
	if len(e.removes) == 0 && !e.addsVoter {
		return nil
	}
	serving := len(c.members.voters().in(Serving))
	switch {
	case serving < c.members.majority():
		return []Step{{Text: fmt.Sprintf("Only %d of the %s are known to serve the right data, so a membership change could cost the "+
			"cluster its quorum. Specify a client URL for each member, and run this command again.",
			serving, count(len(c.members.voters()), "voting member"))}}
	case e.addsVoter && !c.toleratesNewVoter(e.removes):
		o := c.learnerObstacle(e.newcomer)
		return append([]Step{{Text: fmt.Sprintf("%s cannot join as a learner, because %s. As a voting member, it would cost the cluster its "+
			"quorum until it has joined. %s, and run this command again.", e.newcomer.Name, o.reason, o.remedy)}}, o.choices...)
	}
	return nil
}

// toleratesNewVoter reports whether the cluster keeps its quorum after the removals, while an added voter has not started.
func (c cluster) toleratesNewVoter(removes members) bool {
	voters := len(c.members.voters()) - len(removes.voters()) + 1
	return len(c.members.voters().in(Serving)) > voters/2
}

// requireSource completes rule 1. A new member must be able to reach the others, and must copy the right data.
func (c cluster) requireSource(e effect) []Step {
	newcomer := e.newcomer
	if !newcomer.Local && newcomer.Name == "" {
		return nil
	}
	others := c.members.without(newcomer).voters()
	hidden := others.in(Serving, NoQuorum).where(func(m Member) bool { return !m.answersPeers })
	if c.isOutsidePeerNetwork() {
		hidden = hidden.where(func(m Member) bool {
			return len(c.unlinked(m).voters()) > 0 || hasLoopbackURL(m) && !hasLoopbackURL(newcomer)
		})
	}
	corrupt := others.in(Corrupt).where(func(m Member) bool { return m.Leader || !newcomer.running })
	switch {
	case len(hidden) > 0:
		return append([]Step{{Text: fmt.Sprintf("%s could not join, because %s not respond at the peer URL in the member list. Either that "+
			"URL is outdated, or the network blocks it.", newcomer.Name, subject(hidden, "does", "do"))}}, c.goTo(hidden)...)
	case len(corrupt) > 0:
		return append([]Step{{Text: fmt.Sprintf("Replace %s first, so that no new member copies its data.", corrupt[0].Name)}},
			c.goTo(corrupt[:1])...)
	case !newcomer.Local:
		return nil
	case c.Host.HasAllSettings && !overlap(newcomer.PeerURLs, c.Host.PeerURLs), hasLoopbackURL(newcomer) && !others.has(hasLoopbackURL):
		return []Step{{Text: fmt.Sprintf("%s could not join, because it advertises %s. Set --initial-advertise-peer-urls to an address that "+
			"the other members can reach, and run this command again.", c.Host.Name, commas(c.Host.PeerURLs))}}
	case c.Host.Distribution != nil:
		return []Step{{Text: fmt.Sprintf("%s manages the members itself. Stop it on this host, delete the node with `kubectl delete node`, "+
			"move the directory that contains %s aside, and start it with a server: setting that leads to a healthy server.",
			c.Host.Distribution.Title, shell.Path(c.Host.DataDir))}}
	}
	return nil
}

// isOutsidePeerNetwork reports whether this host may not be on the members' network, as a Docker host is not. Only the members' own
// connections then show whether their peer URLs work.
func (c cluster) isOutsidePeerNetwork() bool {
	runsMember := c.Host != nil && c.Host.HasAllSettings
	return !runsMember && !c.members.has(func(m Member) bool { return m.answersPeers })
}

func hasLoopbackURL(m Member) bool { return slices.ContainsFunc(m.PeerURLs, probe.IsLoopback) }

// requireHistory is rule 2.
func (c cluster) requireHistory(e effect) []Step {
	local := c.members.local()
	if !e.newcomer.Local || c.isDeclaredLost(local) || !c.mayHaveOwnWrites(local) {
		return nil
	}
	return c.choose(local)
}

// mayHaveOwnWrites reports whether a member may have writes that no working cluster has been seen to have.
func (c cluster) mayHaveOwnWrites(m Member) bool {
	switch {
	case m.is(Separate):
		return m.Revision != 1
	case !m.Local || m.running:
		return false
	case c.Host.Data.Err != nil:
		return true
	}
	isInCluster := c.view.quorum && !c.hasSeparateFiles() && !c.isAhead()
	return c.Host.Data.Holds.Writes && !isInCluster
}

// requireAllMembers is rule 3.
func (c cluster) requireAllMembers(e effect) []Step {
	unaccounted := c.unaccounted()
	if !e.restores || len(unaccounted) == 0 {
		return nil
	}
	why := Step{Text: series(unaccounted.names()) + " may have writes that are not on this host."}
	return slices.Concat(c.archive(), []Step{why}, c.goTo(unaccounted),
		c.declareGone(unaccounted.where(func(m Member) bool { return !m.running && !m.respondsElsewhere() })))
}

// unaccounted returns the members that may have data that is not on this host. A member that responds is not gone, whatever --lost says.
func (c cluster) unaccounted() members {
	return c.members.remote().where(func(m Member) bool { return (!m.isLost() || m.respondsElsewhere()) && !c.hasArchiveOf(m) })
}

// requireData is rule 6. It also completes rule 2, because a leader can overwrite the data of a member that starts.
func (c cluster) requireData(e effect) []Step {
	if local := c.members.local(); e.starts && (local.is(Ahead) || c.unconfirmed().local().Local) {
		return []Step{{Text: fmt.Sprintf("Do not start %s yet, because the cluster may lack some of its keys.", local.Name)}, c.again()}
	}
	if !e.starts || c.mayStart() {
		return nil
	}
	return []Step{{Text: fmt.Sprintf("Do not start %s. It has no usable data of this cluster, and could start an empty one.",
		cmp.Or(c.Host.Name, "etcd"))}, c.again()}
}

// mayStart reports whether nothing shows that the member on this host lacks its data.
func (c cluster) mayStart() bool {
	d := c.Host.Data
	isUnusable := c.Host.isAtRest() && (!d.HasWAL || d.Damage != "")
	return !isUnusable && !c.members.local().isLost() && !c.mayBeDetached()
}

// contradiction is rule 4. It returns the condition of a working cluster that is not the one that this host describes, or "". A server in
// the settings that runs separately is in the member list, so it needs no case here.
func (c cluster) contradiction() Condition {
	switch {
	case len(c.occupiedURLs) > 0, c.needsUpdate() && len(c.members) > 1:
		return BadSettings
	case c.hasOtherFiles && c.members.hasQuorum() && len(c.members.in(Serving)) == len(c.members):
		return Unknown
	}
	return ""
}

// preconditions is rule 5. It returns the commands that end a script unless diagnose would still print it.
func (c cluster) preconditions(e effect) (commands []string) {
	if e.isLocal {
		name := shell.Quote(c.Host.Hostname)
		commands = append(commands, fmt.Sprintf(`test "$(uname -n)" = %s || { echo Run this on %[1]s.; exit 1; }`, name))
	}
	if c.User != "" && (e.action != "" || len(e.contacts) > 0) {
		commands = append(commands, `: "${ETCD_DRILL_PASSWORD:?}"`)
	}
	if e.action != "" {
		digest := sha256.Sum256([]byte(strings.Join([]string{c.view.cluster.String(), e.action, e.target}, "\n")))
		commands = append(commands,
			"case $("+c.diagnose(c.hereURLs(), c.Flags, c.ClientFlags, lostFlag(c.Lost))+" -w json) in",
			fmt.Sprintf("  *%s-%x*) ;;", e.action, digest[:4]), // the result contains this very line if the step still applies
			`  *'"condition": "healthy"'*) echo The cluster is healthy. Nothing was changed.; exit ;;`,
			"  *) echo This step no longer applies. Run diagnose again.; exit 1 ;;",
			"esac")
	}
	if len(e.contacts) > 0 {
		commands = append(commands, c.clientSetup(e.contacts)...)
	}
	return commands
}
