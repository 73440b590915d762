package diagnose

import (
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

// unlessExists returns commands that run only if a file does not exist.
func unlessExists(path string, parts ...[]string) []string {
	return slices.Concat([]string{"if test ! -e " + shell.Path(path) + "; then"}, indent(slices.Concat(parts...)), []string{"fi"})
}

// onThisHost returns a command that ends a script on any other host.
func (c cluster) onThisHost() []string {
	name := shell.Quote(c.Host.Hostname)
	return []string{fmt.Sprintf(`test "$(uname -n)" = %s || { echo Run this on %[1]s.; exit 1; }`, name)}
}

// control returns a step that runs commands on this host. If some of them are not known, the step has only its text.
func (c cluster) control(text string, parts ...[]string) Step {
	if slices.ContainsFunc(parts, func(commands []string) bool { return len(commands) == 0 }) {
		return Step{Text: text}
	}
	return Step{Text: text, Script: script(c.onThisHost(), slices.Concat(parts...))}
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
		commands = append(commands, "export ETCDCTL_USER="+shell.Quote(c.User)+`:"${ETCD_DRILL_PASSWORD:?}"`)
	}
	return commands
}

func (c cluster) etcdctl(words ...any) string { return c.Program + " etcdctl " + fmt.Sprint(words...) }

// stamp distinguishes the files of this diagnosis from those of an earlier one.
func (c cluster) stamp() string { return c.Now.UTC().Format("20060102T150405Z") }

// saveSnapshots returns the step that saves a snapshot of each of the members that responds.
func (c cluster) saveSnapshots(list members) []Step {
	if list = list.where(Member.responds); len(list) == 0 {
		return nil
	}
	return []Step{{
		Text:   fmt.Sprintf("Save a snapshot of %s, which may have writes that no other member has.", series(list.names())),
		Script: script(c.clientSetup(list), c.saveCommands(list)),
	}}
}

// saveCommands returns the commands for saveSnapshots. They require clientSetup.
func (c cluster) saveCommands(list members) (commands []string) {
	for _, m := range list.where(Member.responds) {
		file := shell.Path(fmt.Sprintf("etcd-%s-%s.db", strings.ReplaceAll(m.Name, "/", "_"), c.stamp()))
		commands = append(commands,
			fmt.Sprintf("test -e %s || ETCDCTL_ENDPOINTS=%s %s", file, shell.Quote(m.ClientURL), c.etcdctl("snapshot save ", file)))
	}
	return commands
}

// lostFlag returns the --lost flag for the members that are known to be lost, and for more.
func (c cluster) lostFlag(more members) []string {
	var names []string
	for _, m := range slices.Concat(c.members.where(Member.isLost), more) {
		name := m.Name
		if m.unstarted || strings.Contains(name, ",") || len(c.members.where(func(other Member) bool { return other.Name == name })) > 1 {
			name = m.ID.String()
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"--lost", commas(names)}
}

// diagnoseHere returns this command, with more members declared lost.
func (c cluster) diagnoseHere(lost members) string {
	return c.diagnose(c.URLs, c.Flags, c.ClientFlags, c.lostFlag(lost))
}

func (c cluster) diagnose(urls []string, flags ...[]string) string {
	words := []string{"diagnose"}
	if len(urls) > 0 {
		words = append(words, commas(urls))
	}
	return c.Program + " " + shell.Join(append(words, slices.Concat(flags...)...)...)
}

// running returns the client URLs that lead to this cluster. A host that has lost its data may not know them.
func (c cluster) running() []string {
	return c.members.in(Serving, NoQuorum).where(Member.responds).clientURLs()
}

// goTo returns the steps that run this command on the members' hosts.
func (c cluster) goTo(list members) (steps []Step) {
	var login []string
	if c.User != "" {
		login = []string{"--user", c.User}
	}
	for _, m := range list {
		steps = append(steps, Step{
			On:     m.Name,
			Text:   fmt.Sprintf("Run this on the host of %s (%s):", m.Name, commas(m.PeerURLs)),
			Script: c.diagnose(c.running(), login, c.lostFlag(nil)),
		})
	}
	return steps
}

// again returns the step that checks the result of the previous ones. Its command is part of the text, because a member needs time to
// start.
func (c cluster) again() Step {
	command := c.diagnose(c.URLs, c.Flags, c.ClientFlags)
	return Step{Text: fmt.Sprintf("Then run `%s` again. A member can take a few minutes to start.", command)}
}
