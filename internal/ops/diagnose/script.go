package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// script returns commands as a subshell that stops at the first error. Unlike a here-document, it leaves the terminal to a prompt.
func script(parts ...[]string) string {
	return strings.Join(slices.Concat([]string{"("}, indent(slices.Concat([]string{"set -e"}, slices.Concat(parts...))), []string{")"}), "\n")
}

func indent(lines []string) (indented []string) {
	for _, line := range lines {
		indented = append(indented, "  "+line)
	}
	return indented
}

// control returns a step that runs commands for the member on this host. If some of them are not known, the step has only its text.
func (c cluster) control(action, text string, parts ...[]string) Step {
	if slices.ContainsFunc(parts, func(commands []string) bool { return len(commands) == 0 }) {
		return Step{Text: text}
	}
	return Step{Text: text, commands: slices.Concat(parts...), effect: effect{action: action, target: c.Host.DataDir, isLocal: true}}
}

// start is like control, but ends by starting the member on this host. A running member's files can be compared with the cluster only once
// it has stopped, and a leader with a different history could overwrite them.
func (c cluster) start(action, text string, before ...[]string) Step {
	canCompare := c.members.hasQuorum() || len(c.references()) > 0
	if c.Host.Data.Locked && canCompare && !c.members.local().is(Serving) {
		before = append(before, []string{
			"case $(" + c.diagnoseHere(nil) + " -w json) in",
			`  *'"state": "ahead"'*|*'"condition": "unknown"'*) echo The cluster may lack some of its keys. Run diagnose again.; exit 1 ;;`,
			"esac",
		})
	}
	step := c.control(action, text, append(before, c.Host.Commands.Start)...)
	step.effect.starts = true
	return step
}

// request returns a step that sends requests to the voters that have quorum.
func (c cluster) request(action, target, text string, commands ...string) Step {
	return Step{Text: text, commands: commands, effect: effect{action: action, target: target, contacts: c.members.in(Serving).voters()}}
}

// clientSetup returns the commands that point etcdctl at members. They set variables, because etcdctl rejects a flag whose variable is set.
func (c cluster) clientSetup(list members) []string {
	commands := []string{"export ETCDCTL_ENDPOINTS=" + shell.Quote(commas(list.clientURLs()))}
	for _, variable := range [][2]string{{"CACERT", c.Certificates.CA}, {"CERT", c.Certificates.Cert}, {"KEY", c.Certificates.Key}} {
		if variable[1] != "" {
			commands = append(commands, "export ETCDCTL_"+variable[0]+"="+shell.Quote(variable[1]))
		}
	}
	if c.User != "" {
		commands = append(commands, "export ETCDCTL_USER="+shell.Quote(c.User)+`:"$ETCD_DRILL_PASSWORD"`)
	}
	return commands
}

func (c cluster) etcdctl(arguments string) string { return c.Program + " etcdctl " + arguments }

// stampLayout is the format of the times in file names.
const stampLayout = "20060102T150405Z"

// stamp distinguishes the files of this diagnosis from those of an earlier one.
func (c cluster) stamp() string { return c.Now.UTC().Format(stampLayout) }

// saveSnapshots returns the step that saves a snapshot of each of the members that responds and has a write.
func (c cluster) saveSnapshots(list members) []Step {
	list = list.where(func(m Member) bool { return m.responds() && m.Revision > 1 })
	if len(list) == 0 {
		return nil
	}
	step := Step{effect: effect{contacts: list}}
	var files []string
	for _, m := range list {
		file := c.snapshotFile(m)
		files = append(files, file)
		step.commands = append(step.commands, fmt.Sprintf("test -e %s || { export ETCDCTL_ENDPOINTS=%s; %s; }",
			file, shell.Quote(m.ClientURL), strings.Join(c.snapshotCommands(file), "; ")))
	}
	step.Text = fmt.Sprintf("Save the writes of %s, which no other member may have, in %s. `etcd-drill open` can read them later.",
		series(list.names()), series(files))
	return []Step{step}
}

// snapshotFile returns the name of a member's snapshot, as a word for the shell.
func (c cluster) snapshotFile(m Member) string {
	return shell.Path(fmt.Sprintf("etcd-%s-%s.db", strings.ReplaceAll(m.Name, "/", "_"), c.stamp()))
}

// snapshotCommands returns the commands that save a snapshot. Unlike the first request, the second has no timeout.
func (c cluster) snapshotCommands(file string) []string {
	return []string{c.etcdctl("endpoint status >/dev/null"), c.etcdctl("snapshot save " + file)}
}

// wordFor returns the word with which --lost refers to a member.
func (c cluster) wordFor(m Member) string {
	isAmbiguous := strings.Contains(m.Name, ",") || len(c.members.where(func(other Member) bool { return other.Name == m.Name })) > 1
	if m.ID != 0 && (m.unstarted || isAmbiguous) {
		return m.ID.String()
	}
	return m.Name
}

// knownLost returns the values of --lost that tell a different host what is known here. A host can see a running member for itself, and
// must not take that member's name for the user's choice. The values omit the given member, whose host will examine its files.
func (c cluster) knownLost(except Member) []string {
	words := slices.Clone(c.Lost)
	for _, m := range c.members {
		isNews := m.isLost() && !m.unlisted && !c.isDeclaredLost(m)
		if isNews && (m.Local || !m.running) {
			words = append(words, c.wordFor(m))
		}
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == except.Name || word == except.ID.String() })
}

func lostFlag(words []string) []string {
	if len(words) == 0 {
		return nil
	}
	return []string{"--lost", commas(slices.Compact(slices.Sorted(slices.Values(words))))}
}

// hereURLs returns the URLs with which this command finds the same cluster again. If only the connections to this host's member have led
// to the cluster, nothing will once that member has stopped.
func (c cluster) hereURLs() []string {
	if len(c.URLs) > 0 || c.Host == nil {
		return c.URLs
	}
	known, _ := c.Host.addresses()
	if c.members.remote().has(func(m Member) bool { return overlap(m.PeerURLs, known) }) || len(c.members.remote()) == 0 {
		return nil
	}
	return c.running()
}

// diagnoseHere returns this command, with more members declared lost.
func (c cluster) diagnoseHere(lost members) string {
	words := slices.Clone(c.Lost)
	for _, m := range lost {
		words = append(words, c.wordFor(m))
	}
	return c.diagnose(c.hereURLs(), c.Flags, c.ClientFlags, lostFlag(words))
}

// declareGone returns the alternative for members whose hosts the user cannot log in to.
func (c cluster) declareGone(list members) []Step {
	if len(list) == 0 {
		return nil
	}
	when := "If a host is gone for good"
	if c.members.hasQuorum() {
		when += ", or a member that offers no shell has lost its data"
	}
	return []Step{{
		Text:        when + ", run this here with only the members that are really lost:",
		Script:      c.diagnoseHere(list),
		Alternative: true,
	}}
}

func (c cluster) diagnose(urls []string, flags ...[]string) string {
	words := []string{"diagnose"}
	if len(urls) > 0 {
		words = append(words, commas(urls))
	}
	return c.Program + " " + shell.Join(append(words, slices.Concat(flags...)...)...)
}

func (c cluster) login() []string {
	if c.User == "" {
		return nil
	}
	return []string{"--user", c.User}
}

// running returns the client URLs that lead to this cluster. A host that has lost its data may not know them. A learner does not
// serve the member list.
func (c cluster) running() []string {
	return c.members.in(Serving, NoQuorum).voters().where(Member.responds).clientURLs()
}

// goTo returns the steps that continue on the members' hosts.
func (c cluster) goTo(list members) (steps []Step) {
	for _, m := range list {
		if c.awaitsPlan(m) {
			steps = append(steps, c.goWithPlan(m)...)
		} else {
			steps = append(steps, c.diagnoseThere(m))
		}
	}
	return steps
}

// diagnoseThere returns the step that runs diagnose on a member's host.
func (c cluster) diagnoseThere(m Member) Step {
	step := Step{
		On:     m.Name,
		Text:   fmt.Sprintf("Run this on the host of %s (%s):", m.Name, cmp.Or(m.movedTo, commas(m.PeerURLs))),
		Script: c.diagnose(c.running(), c.login(), lostFlag(c.knownLost(m))),
	}
	if slices.Contains(c.Flags, "--data-dir") {
		step.Text = fmt.Sprintf("Run this where the data of %s is, and add --data-dir:", m.Name)
	}
	return step
}

// goWithPlan returns the steps that repeat this host's last restore on a member's host.
func (c cluster) goWithPlan(m Member) []Step {
	otherwise := c.diagnoseThere(m)
	otherwise.Text = "If restore refuses, or has already been run there:"
	otherwise.Alternative = true
	return []Step{{
		On:     m.Name,
		Text:   fmt.Sprintf("Copy the restored file to the host of %s (%s), and run this there:", m.Name, commas(m.PeerURLs)),
		Script: c.Program + " restore " + shell.Join(slices.Concat(c.Host.Data.Repeat, c.Host.Commands.RestoreFlags)...),
	}, otherwise}
}

// again returns the step that checks the result of the previous ones. Its command is commented out, because a member needs time to start.
func (c cluster) again() Step {
	return Step{
		Text:        "Then run diagnose again. A member can take a few minutes to start.",
		Script:      c.diagnose(c.hereURLs(), c.Flags, c.ClientFlags, lostFlag(c.knownLost(c.members.local()))),
		Alternative: true,
	}
}
