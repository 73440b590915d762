package diagnose

import (
	"cmp"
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
		{[]State{NoData}, "has lost its data", "have lost their data"},
		{[]State{Lost}, "is declared lost", "are declared lost"},
		{[]State{Corrupt}, "is corrupt", "are corrupt"},
		{[]State{Separate}, "runs as a separate cluster", "run as separate clusters"},
		{[]State{Removed}, "is not in the member list", "are not in the member list"},
	} {
		if list := lost.in(kind.states...); len(list) > 0 {
			reasons = append(reasons, subject(list, kind.singular, kind.plural))
		}
	}
	summary := fmt.Sprintf("%s, but the cluster has quorum and needs no restore.", series(reasons))
	if undecided := lost.where(func(m Member) bool { return c.mayHaveOwnWrites(m) && !c.isDeclaredLost(m) }); len(undecided) > 0 {
		summary = fmt.Sprintf("%s. The cluster has quorum, but may lack writes of %s.", series(reasons), series(undecided.names()))
	}
	var steps []Step
	if lost.in(Corrupt).has(Member.responds) {
		steps = []Step{{Text: copiesLeader + " If the majority includes such a member, compare the data with `etcd-drill open` first."}}
	}
	if local := lost.local(); local.Local && c.Host.DataDir != "" {
		return summary, slices.Concat(steps, c.join(local), c.afterwards(lost.remote()))
	}
	switch next := lost[0]; {
	case next.unlisted && c.mayHaveOwnWrites(next): // on its own host, it looks like the cluster
		steps = append(steps, c.choose(next)...)
	case next.unlisted:
		steps = append(steps, c.goTo(lost[:1])...)
	default:
		return summary, slices.Concat(steps, c.goTo(lost[:1]), c.replaceFromHere(next), []Step{c.remove(next)})
	}
	return summary, append(steps, Step{Text: fmt.Sprintf("If %s is not meant to be a member, remove it from --initial-cluster on this host.",
		lost[0].Name)})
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
	step := c.request("remove", m.ID.String(), fmt.Sprintf("If the host of %s is gone for good, remove the member instead:", m.Name),
		slices.Concat([]string{repeatFunction}, c.removeCommands(members{m}))...)
	step.effect.removes = members{m}
	step.Alternative = true
	return step
}

// repeatFunction defines the shell function repeat, which tries a command for about a minute. etcd rejects a membership change until all
// voters have been connected for five seconds, and a change may take effect although its request times out. Each command that is
// repeated therefore looks at the member list first.
const repeatFunction = `repeat() { for _ in $(seq 30); do "$@" && return; sleep 2; done; echo Timed out. Run diagnose again.; exit 1; }`

// removeCommands returns the commands that remove members. They require repeatFunction.
func (c cluster) removeCommands(list members) (commands []string) {
	if len(list) > 0 {
		commands = []string{fmt.Sprintf(`remove() { list=$(%s) && { ! echo "$list" | grep -q "^ *$1," || %s; }; }`,
			c.etcdctl("member list"), c.etcdctl(`member remove "$1"`))}
	}
	for _, m := range list {
		commands = append(commands, "repeat remove "+m.ID.String())
	}
	return commands
}

// addCommands returns the commands that add a member. They require repeatFunction.
func (c cluster) addCommands(m Member, asLearner bool) []string {
	return []string{fmt.Sprintf(`add() { list=$(%s) && { echo "$list" | grep -qF %s || %s; }; }`,
		c.etcdctl("member list"), peerField(m.PeerURLs), c.etcdctl(addArguments(m, asLearner))), "repeat add"}
}

// addArguments returns the arguments with which etcdctl adds a member.
func addArguments(m Member, asLearner bool) string {
	words := []string{"member", "add", "--peer-urls", commas(m.PeerURLs)}
	if asLearner {
		words = append(words, "--learner")
	}
	return shell.Join(append(words, "--", m.Name)...)
}

// peerField returns peer URLs as they appear in the output of `etcdctl member list`, as a word for the shell.
func peerField(peerURLs []string) string {
	return shell.Quote(", " + commas(slices.Sorted(slices.Values(peerURLs))) + ",")
}

// toRemoveFor returns a member's old entry and the other lost voters. etcd refuses to add a member while a voter is not connected
// (mayAddMember in server/etcdserver/server.go).
func (c cluster) toRemoveFor(newcomer Member) members {
	blocksAddition := func(m Member) bool { return m.votes() && m.isLost() && !m.is(Corrupt) }
	return c.members.listed().where(func(m Member) bool { return m.ID == newcomer.ID || blocksAddition(m) })
}

// initialCluster returns the --initial-cluster with which a member joins after the removals.
func (c cluster) initialCluster(newcomer Member, removes members) string {
	var pairs []string
	for _, url := range newcomer.PeerURLs {
		pairs = append(pairs, newcomer.Name+"="+url)
	}
	for _, m := range c.members.listed().without(newcomer) {
		if removes.has(func(removed Member) bool { return removed.ID == m.ID }) {
			continue
		}
		name := c.wordFor(m) // etcd ignores the other members' names, as long as they differ
		if strings.Contains(name, "=") || name == newcomer.Name {
			name = m.ID.String()
		}
		for _, url := range m.PeerURLs {
			pairs = append(pairs, name+"="+url)
		}
	}
	return commas(pairs)
}

// joining describes how the member on this host joins the cluster without data.
type joining struct {
	// newcomer is the member with the name and the peer URLs that it will have.
	newcomer Member
	removes  members
	adds     bool
	// asLearner is set if it starts as a learner, and role is what it is in the end.
	asLearner      bool
	role           role
	initialCluster string
}

func (c cluster) planJoin(local Member) joining {
	j := joining{adds: !local.is(NotStarted) || c.hasMoved(), role: asVoter, asLearner: local.Learner}
	if local.Learner {
		j.role = asLearner
	}
	j.role = cmp.Or(c.Host.Data.JoinsAs, j.role)
	j.newcomer = local
	j.newcomer.Name = c.Host.Name
	j.newcomer.PeerURLs = c.ownPeerURLs()
	if j.adds {
		j.removes = c.toRemoveFor(local)
		j.asLearner = j.role == asLearner || c.canJoinAsLearner(local)
	}
	j.initialCluster = c.initialCluster(j.newcomer, j.removes)
	return j
}

// join returns the steps that set the data of the member on this host aside, and start it as a new member. They apply to every state that
// they pass through, so that they can be resumed.
func (c cluster) join(local Member) []Step {
	h := c.Host
	j := c.planJoin(local)
	step := Step{effect: effect{action: "join", target: j.initialCluster, isLocal: true, newcomer: j.newcomer, removes: j.removes}}
	step.effect.addsVoter = j.adds && !j.asLearner
	if c.members.hasQuorum() {
		step.effect.contacts = c.members.in(Serving).voters()
	}
	steps := c.saveSnapshots(members{local})
	if len(h.Commands.Stop) == 0 && h.Data.Locked {
		step.Text = c.stopByHand()
		return append(steps, step, c.again())
	}
	step.Text = c.describeJoin(local, j) + c.versionHint(local)
	edit := h.Commands.Join(j.initialCluster)
	step.commands = slices.Concat([]string{repeatFunction}, c.mark(j.role), h.Commands.Stop, edit, c.moveAside(), c.removeCommands(j.removes))
	if j.adds {
		step.commands = append(step.commands, c.addCommands(j.newcomer, j.asLearner)...)
	}
	if len(edit) > 0 {
		step.commands = slices.Concat(step.commands, h.Commands.Start, c.finishCommands(j.role))
		return append(steps, step, c.again())
	}
	settings := fmt.Sprintf("Set `--initial-cluster-state=existing --initial-cluster=%s`, and start etcd.", shell.Quote(j.initialCluster))
	if h.Commands.Discovery != "" {
		settings = "Remove " + h.Commands.Discovery + ", which etcd does not accept together with a member list. " + settings
	}
	start := c.control("start-new", settings, h.Commands.Start)
	start.Alternative = len(start.commands) > 0 // so that pasting everything does not start etcd with its old settings
	return append(steps, step, start, c.again())
}

func (c cluster) describeJoin(local Member, j joining) string {
	text := fmt.Sprintf("Replace %s.", local.Name)
	switch {
	case !j.adds:
		text = fmt.Sprintf("Start %s as a new member.", local.Name)
	case !j.asLearner:
		text += fmt.Sprintf(" It joins as a voting member, because %s.", c.learnerObstacle(local).reason)
	case j.role == asVoter:
		text += " It joins as a learner, and is promoted when it has caught up."
	}
	if others := j.removes.remote(); len(others) > 0 {
		text += fmt.Sprintf(" etcd requires %s to be removed first.", series(others.names()))
	}
	text += fmt.Sprintf(" It receives the data from the other members, and its own data is kept in %sTIME.",
		shell.Path(filepath.Join(c.Host.DataDir, oldDataPrefix)))
	if c.Host.WALDir != "" { // Create in etcd's server/storage/wal/wal.go replaces the directory
		text += fmt.Sprintf(" etcd deletes any subdirectories of %s when it starts, so move them elsewhere first.",
			shell.Path(c.Host.WALDir))
	}
	return text
}

func (c cluster) marker(r role) string {
	return shell.Path(filepath.Join(c.Host.DataDir, markerPrefix+string(r)))
}

// mark returns the commands that record the member's role and address, which nothing else may remember once it has been removed.
func (c cluster) mark(r role) []string {
	create := "install -d -m 700"
	if uid, gid, found := strings.Cut(c.Host.Owner, ":"); found {
		create += " -o " + uid + " -g " + gid
	}
	return []string{
		fmt.Sprintf("test -d %s || %s %[1]s", shell.Path(c.Host.DataDir), create),
		"echo " + shell.Join(commas(c.ownPeerURLs()), c.Host.Name) + " >" + c.marker(r),
	}
}

// moveAside returns the commands that move the member's data to a new directory.
func (c cluster) moveAside() (commands []string) {
	h := c.Host
	member := shell.Path(filepath.Join(h.DataDir, "member"))
	if h.WALDir != "" { // it may be a mount point
		wal := shell.Path(filepath.Join(h.DataDir, "member", "wal"))
		commands = []string{
			"mkdir -p " + wal,
			fmt.Sprintf("test ! -d %s || find %[1]s/ -maxdepth 1 -type f -exec mv -t %s {} +", shell.Path(h.WALDir), wal),
		}
	}
	return append(commands, fmt.Sprintf(`test ! -e %s || mv -T %[1]s %s"$(date -u +%%Y%%m%%dT%%H%%M%%SZ)"`,
		member, shell.Path(filepath.Join(h.DataDir, oldDataPrefix))))
}

// finishCommands returns the commands that wait until the member on this host has joined, and promote it if necessary. etcd refuses the
// promotion until the learner has caught up. The commands require repeatFunction.
func (c cluster) finishCommands(r role) []string {
	unmark := "rm -f " + c.marker(r)
	if !c.members.hasQuorum() {
		return []string{unmark}
	}
	joined := fmt.Sprintf(`line=$(%s | grep -F %s | grep ', started,')`, c.etcdctl("member list"), peerField(c.ownPeerURLs()))
	if r == asVoter {
		joined += fmt.Sprintf(` && { test "${line##* }" = false || %s; }`, c.etcdctl(`member promote ${line%%,*}`))
	}
	return []string{"joined() { " + joined + "; }", "repeat joined", unmark}
}

// isJoining reports whether the member on this host has been started as a new member, but has not taken its place yet.
func (c cluster) isJoining() bool {
	local := c.members.local()
	if !local.is(Serving, NoQuorum, Hung, Unreachable) || !c.members.hasQuorum() {
		return false
	}
	isCopying := local.unstarted && !local.is(Serving)
	awaitsPromotion := local.Learner && c.Host.Data.JoinsAs == asVoter && !local.is(Hung)
	return isCopying || awaitsPromotion
}

func (c cluster) finishJoin() (string, []Step) {
	summary := c.Host.Name + " is joining the cluster, and needs no further replacement."
	steps := []Step{{Text: "Wait until it has copied the data. If its log" + c.logCommand() + " shows no progress, check the network."}}
	if c.Host.Data.JoinsAs == asVoter {
		step := c.request("promote", commas(c.ownPeerURLs()), "Wait until it has caught up, and make it a voting member.",
			append([]string{repeatFunction}, c.finishCommands(asVoter)...)...)
		step.effect.isLocal = true
		steps = []Step{step}
	}
	return summary, append(steps, c.again())
}

// startNew advises on members that were added but have never joined.
func (c cluster) startNew() (string, []Step) {
	unstarted := c.members.in(NotStarted)
	mistake := "never joined"
	if len(unstarted.where(Member.hasMisjoined)) == len(unstarted) {
		mistake = "started as a new cluster instead of joining"
	}
	summary := fmt.Sprintf("%s added to the cluster, but %s.", subject(unstarted, "was", "were"), mistake)
	if !c.members.hasQuorum() {
		summary = fmt.Sprintf("The cluster has no quorum, and %s added but %s.", subject(unstarted, "was", "were"), mistake)
	}
	if local := unstarted.local(); local.Local && c.Host.DataDir != "" {
		return summary, c.join(local)
	}
	steps := append(c.goTo(unstarted), c.startFromHere(unstarted[0])...)
	if c.members.hasQuorum() {
		return summary, append(steps, c.remove(unstarted[0]))
	}
	return summary, append(steps, Step{
		Text:        "Without quorum, a member cannot be removed. If it cannot be started either, recover from the other members:",
		Script:      c.diagnoseHere(unstarted),
		Alternative: true,
	})
}

// needsUpdate reports whether the member on this host works at a new peer URL, and the member list can be corrected.
func (c cluster) needsUpdate() bool {
	local := c.members.local()
	worksAtNewURL := c.hasMoved() && local.is(Serving, NoQuorum) && c.responseAt(c.Host.PeerURLs).Err == nil
	isOldURLUnused := !local.answersPeers || len(c.view.list) == 1
	return worksAtNewURL && isOldURLUnused && c.members.hasQuorum()
}

// update returns the step that corrects the member list. It cannot cost quorum, because no peer reaches the member at the old URL.
func (c cluster) update() Step {
	local := c.members.local()
	urls := commas(c.Host.PeerURLs)
	return c.request("update", local.ID.String()+urls,
		fmt.Sprintf("The member list has %s as the peer URL of %s, but its settings have %s. Update the member list, so that other members "+
			"can reach it.", commas(local.PeerURLs), local.Name, urls),
		c.etcdctl(shell.Join("member", "update", local.ID.String(), "--peer-urls", urls)))
}
