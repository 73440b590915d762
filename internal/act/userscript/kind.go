package userscript

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Kind is the purpose of a script, which determines its rules.
type Kind int

// The kinds of scripts.
const (
	// Recovery is a runbook, a backup command or a restore command.
	Recovery Kind = iota
	// Check is a --verify script, or the check step of an --app script.
	Check
	// App is any other step of an --app script.
	App
	// Command is the command of observe or of backup --upload. It works on the user's real cluster or backups.
	Command
)

// lifetime is how long a script's background processes may run after the script has exited by itself.
type lifetime int

const (
	untilClose lifetime = iota // until Host.Close
	untilExit                  // they are stopped before Run returns
	unlimited                  // they may be the user's recovered members
)

// rules are the differences between the kinds of scripts. docs/scripts.md has the same table.
type rules struct {
	// drops matches the names of the variables that the script does not inherit, or is nil.
	drops      *regexp.Regexp
	background lifetime
	// startsEtcd is set if the script may start members of the test cluster.
	startsEtcd bool
	// printsData is set if the output may be data from the cluster, such as Kubernetes events about a node whose disk is full.
	printsData bool
	// isDirect is set if the script is run as a shell would run it: with this process's streams instead of a log, and without needing #!.
	isDirect bool
}

var (
	// etcdVariable matches the variables that may lead to a real cluster, to its backups or to its systemd unit.
	etcdVariable = regexp.MustCompile(`^(ETCD\w*|NOTIFY_SOCKET)$`)
	// clusterVariable matches the variables that would make etcdctl connect to a different cluster, or load its certificates.
	clusterVariable = regexp.MustCompile(`^ETCDCTL_(CACERT|CERT|KEY|DISCOVERY_SRV|DISCOVERY_SRV_NAME)$`)
)

func (k Kind) rules() rules {
	return [...]rules{
		Recovery: {drops: etcdVariable, background: untilClose, startsEtcd: true},
		Check:    {drops: clusterVariable, background: untilExit, printsData: true},
		App:      {drops: clusterVariable, background: untilClose, printsData: true},
		Command:  {background: unlimited, isDirect: true},
	}[k]
}

// Inherited returns the entries of an environment that a script of this kind inherits.
func (k Kind) Inherited(env []string) []string { return slices.DeleteFunc(slices.Clone(env), k.drops) }

// drops reports whether a script of this kind does not inherit an entry of the form NAME=VALUE.
func (k Kind) drops(entry string) bool {
	name, _, _ := strings.Cut(entry, "=")
	return k.rules().drops != nil && k.rules().drops.MatchString(name)
}

// DroppedNote returns a note about the variables of this process that a resolved Recovery command mentions but does not inherit, or "".
// flag is the command's flag. The note has no values, because they may be secret.
func DroppedNote(flag string, argv []string) string {
	var names, assignments []string
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		isPassed := slices.ContainsFunc(argv, func(word string) bool { return strings.HasPrefix(word, name+"=") })
		if Recovery.drops(entry) && !isPassed && Mentions(argv, regexp.MustCompile(`\b`+name+`\b`)) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	for _, name := range names {
		assignments = append(assignments, name+"=VALUE")
	}
	return fmt.Sprintf("the script of %s does not inherit your %s, which may refer to your real cluster or backups. "+
		`To pass a value for the test, use %[1]s "env %[3]s %s"`,
		flag, strings.Join(names, ", "), strings.Join(assignments, " "), shell.Path(CommandFiles(argv)[0]))
}
