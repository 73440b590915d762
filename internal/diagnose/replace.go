package diagnose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// replace advises on a minority that has lost its data, in a cluster whose other members all have quorum.
func (c cluster) replace() (string, []Step) {
	lost := c.members.where(Member.isLost)
	var reasons []string
	for _, kind := range []struct {
		states           []State
		singular, plural string
	}{
		{[]State{NoData, Lost}, "has lost its data", "have lost their data"},
		{[]State{Corrupt}, "is corrupt", "are corrupt"},
		{[]State{Separate}, "runs as a separate cluster", "run as separate clusters"},
		{[]State{Removed}, "is not in the member list", "are not in the member list"},
	} {
		if list := lost.in(kind.states...); len(list) > 0 {
			reasons = append(reasons, subject(list, kind.singular, kind.plural))
		}
	}
	summary := fmt.Sprintf("%s, but the cluster has quorum and needs no restore.", series(reasons))
	if local := lost.local(); local.Local && c.Host.DataDir != "" {
		return summary, slices.Concat(c.replaceLocal(local), []Step{c.again()}, c.afterwards(lost.remote()))
	}
	return summary, append(c.goTo(lost[:1]), c.remove(lost[0]))
}

// afterwards returns the steps for the members that must wait until the one on this host has been replaced.
func (c cluster) afterwards(others members) []Step {
	if len(others) == 0 {
		return nil
	}
	return append([]Step{{Text: "Replace only one member at a time. Continue when this one is healthy."}}, c.goTo(others)...)
}

// remove returns the alternative to bringing a member back.
func (c cluster) remove(m Member) Step {
	return Step{
		Text:        fmt.Sprintf("If the host of %s is gone for good, remove the member instead:", m.Name),
		Script:      script(c.clientSetup(c.members.in(Serving).voters()), []string{retryFunction, c.readMembers(), c.removeIfListed(m)}),
		Alternative: true,
	}
}

// retryFunction defines the shell function retry, which repeats a membership change once.
const retryFunction = `retry() { "$@" || { sleep 6; "$@"; }; }`

// readMembers returns the command that stores the member list in $members.
func (c cluster) readMembers() string { return "members=$(" + c.etcdctl("member list") + ")" }

// removeIfListed returns the command that removes a member. It requires retryFunction and readMembers.
func (c cluster) removeIfListed(m Member) string {
	return fmt.Sprintf(`if echo "$members" | grep -q '^ *%s,'; then retry %s; fi`, m.ID, c.etcdctl("member remove ", m.ID))
}

// replaceLocal returns the procedure that removes the member on this host from the cluster, and adds it again without data.
//
// It removes the other lost members too, because etcd refuses to add a member while a voting member is not connected (mayAddMember in
// server/etcdserver/server.go). The same check needs the connections to be five seconds old, which is the reason for the second attempt.
func (c cluster) replaceLocal(local Member) []Step {
	setup := slices.Concat(c.onThisHost(), c.clientSetup(c.members.in(Serving).voters()), []string{
		retryFunction,
		c.etcdctl("endpoint status >/dev/null"),
		c.readMembers(),
		fmt.Sprintf(`if echo "$members" | grep -v '^ *%s,' | grep -F %s | grep -q ', started,'; then`, local.ID, peerField(local)),
		"  echo The member has already been replaced.; exit",
		"fi",
	})
	var change []string
	for _, m := range c.members.where(Member.isLost).where(func(m Member) bool { return m.State != Removed }) {
		change = append(change, c.removeIfListed(m))
	}
	add := c.etcdctl("member add ", shell.Join(c.Host.Name, "--peer-urls", commas(local.PeerURLs)))
	if local.Learner {
		add += " --learner"
	}
	change = append(change, fmt.Sprintf("%s | grep -qF %s || retry %s", c.etcdctl("member list"), peerField(local), add))
	text := fmt.Sprintf("Replace %s. It receives the data from the other members, and its own data is kept in %s.",
		local.Name, shell.Path(c.oldData()))
	if local.responds() {
		text += " A snapshot of it is saved first, because it may have accepted writes."
	}
	return c.join(text, local, setup, change)
}

// peerField returns the member's peer URLs as they appear in the output of `etcdctl member list`, as a word for the shell.
func peerField(m Member) string {
	return shell.Quote(", " + commas(slices.Sorted(slices.Values(m.PeerURLs))) + ",")
}

// oldData returns the directory to which join moves the member's data. That it exists shows that the data has been moved, so that a second
// run does not move the new data.
func (c cluster) oldData() string { return filepath.Join(c.Host.DataDir, "member.old-"+c.stamp()) }

// join returns the steps that start the member on this host without data. change is run before that.
func (c cluster) join(text string, local Member, setup, change []string) []Step {
	h := c.Host
	var pairs []string
	for _, m := range c.members.where(func(m Member) bool { return m.Local || !m.isLost() || local.State == NotStarted }) {
		if m.Local {
			m.Name = h.Name
		}
		for _, url := range m.PeerURLs {
			pairs = append(pairs, m.Name+"="+url)
		}
	}
	save := c.saveCommands(members{local})
	edit := h.Commands.Join(commas(pairs))
	if len(edit) == 0 {
		steps := append(c.saveSnapshots(members{local}), Step{Text: "Stop etcd on this host."})
		return append(steps,
			Step{Text: text, Script: script(setup, unlessExists(c.oldData(), c.moveAside()), change)},
			Step{Text: fmt.Sprintf("Start etcd with `--initial-cluster-state=existing --initial-cluster=%s`.", shell.Quote(commas(pairs)))})
	}
	prepare := unlessExists(c.oldData(), save, h.Commands.Stop, edit, c.moveAside())
	return []Step{{Text: text, Script: script(setup, prepare, change, h.Commands.Start)}}
}

// moveAside returns the commands that move the member's data to oldData, even if there is none.
func (c cluster) moveAside() []string {
	h := c.Host
	create := "install -d -m 700"
	if uid, gid, found := strings.Cut(h.Owner, ":"); found {
		create += " -o " + uid + " -g " + gid
	}
	member := filepath.Join(h.DataDir, "member")
	commands := []string{
		fmt.Sprintf("test -d %s || %s %[1]s", shell.Path(h.DataDir), create),
		"mkdir -p " + shell.Path(filepath.Join(member, "wal")),
	}
	if h.WALDir != "" { // it may be a mount point
		commands = append(commands, fmt.Sprintf("test ! -d %s || find %[1]s/ -maxdepth 1 -type f -exec mv -t %s {} +",
			shell.Path(h.WALDir), shell.Path(filepath.Join(member, "wal"))))
	}
	return append(commands, "mv "+shell.Path(member)+" "+shell.Path(c.oldData()))
}

// startNew advises on members that were added but have never joined.
func (c cluster) startNew() (string, []Step) {
	unstarted := c.members.in(NotStarted)
	summary := fmt.Sprintf("%s added to the cluster, but never started.", subject(unstarted, "was", "were"))
	if !c.members.hasQuorum() {
		summary = fmt.Sprintf("The cluster has no quorum, and %s added but never started.", subject(unstarted, "was", "were"))
	}
	// A new member exits if the first peer that it asks has a different member list (ValidateClusterAndAssignIDs in etcd's
	// server/etcdserver/api/membership/cluster.go).
	separate := c.members.in(Separate)
	if local := separate.local(); local.Local {
		stop := c.control(fmt.Sprintf("Stop %s, which would keep a new member from joining.", local.Name), c.Host.Commands.Stop)
		return summary, slices.Concat(c.saveSnapshots(members{local}), []Step{stop}, c.goTo(unstarted))
	} else if len(separate) > 0 {
		return summary, c.goTo(separate)
	}
	if local := unstarted.local(); local.Local && c.Host.DataDir != "" {
		text := fmt.Sprintf("Start %s as a new member. It receives the data from the other members.", local.Name)
		return summary, append(c.join(text, local, c.onThisHost(), nil), c.again())
	}
	if c.members.hasQuorum() {
		return summary, append(c.goTo(unstarted), c.remove(unstarted[0]))
	}
	return summary, append(c.goTo(unstarted), Step{
		Text:        "Without quorum, a member cannot be removed. If it cannot be started either, recover from the other members:",
		Script:      c.diagnoseHere(unstarted),
		Alternative: true,
	})
}
