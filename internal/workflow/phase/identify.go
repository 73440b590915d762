package phase

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// UserCommand is a command line of the user's, with the name of its flag.
type UserCommand struct{ Flag, Line string }

// TestOf returns the test that a spec and its targets describe. others are the commands that the spec does not have.
func TestOf(s spec.Spec, goals report.Goals, others ...UserCommand) report.Test {
	s = spec.Resolved(s)
	goals, _ = spec.Goals(s, goals) // opening the drill reports the error
	t := report.Test{
		Members: strconv.Itoa(s.Members),
		Etcd:    listOf(s.Etcd, setting("then", s.IntermediateEtcd), setting("restored-on", s.RestoreEtcd)),
		Options: testOptions(s),
		Targets: TargetsText(goals),
	}
	t.Scripts, t.Arguments = scriptsOf(s, others)
	if s.RestoreMembers != 0 && s.RestoreMembers != s.Members {
		t.Members += " to " + strconv.Itoa(s.RestoreMembers)
	}
	switch b := s.UserBackup; {
	case s.Scenario != "":
		t.Scenario = scenarioSource(s)
	case b == nil:
		t.Disaster = s.Disaster
		t.Fault = listOf(s.Fault, setting("lose", s.Lose), setting("during", s.During), setting("survivors", s.Survivors),
			setting("interrupt", s.Interrupt), setting("interrupt-at", s.InterruptAt))
		t.Recovery = listOf(string(s.RouteOrDefault()), setting("source", s.Source), setting("backup", s.Backup))
	default:
		t.Source = backupSource(*b)
		if b.OriginalSize {
			t.Members = "as in the backup"
		}
		if cluster := cmp.Or(b.Restored, b.Against); cluster != nil {
			t.Cluster = EndpointsText(cluster.Endpoints)
		}
		t.Cluster = spec.ForwarderOf(b).Qualify(t.Cluster)
	}
	return t
}

// TargetsText returns the value of report.Test.Targets.
func TargetsText(g report.Goals) string {
	return listOf(target(report.TargetRTO, g.RTO), target(report.TargetRPO, g.RPO), target(report.TargetMaxLost, g.MaxLost),
		target(report.TargetCanary, g.CanaryAge))
}

// EndpointsText lists a cluster's URLs in a fixed order, without credentials.
func EndpointsText(endpoints []string) string {
	var urls []string
	for _, endpoint := range endpoints {
		if u, err := url.Parse(endpoint); err == nil && u.Host != "" {
			endpoint = u.Scheme + "://" + u.Host
		}
		urls = append(urls, endpoint)
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(urls))), ",")
}

// FileSource returns the value of report.Test.Source for a path. It keeps symbolic links, because a link such as "latest" names the
// same series of backups every night.
func FileSource(path string) string {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	info, err := os.Stat(path)
	isNamedPipe := err == nil && info.Mode()&os.ModeNamedPipe != 0
	if path == "-" || isDescriptor(absolute) || isNamedPipe {
		return report.SourcePipe
	}
	return absolute
}

// isDescriptor reports whether a path refers to an open file of this process, as with a shell's process substitution.
func isDescriptor(path string) bool {
	return path == "/dev/stdin" || slices.Contains([]string{"/dev/fd", "/proc/self/fd"}, filepath.Dir(path))
}

func backupSource(b spec.UserBackup) string {
	switch {
	case b.Living != nil:
		return EndpointsText(b.Living.Endpoints)
	case b.Input != nil:
		return report.SourcePipe
	}
	return FileSource(b.File)
}

func scenarioSource(s spec.Spec) string {
	path := FileSource(s.ScenarioFile)
	if s.ScenarioFile == "" || path == report.SourcePipe {
		return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(s.Scenario)))
	}
	if _, err := os.Stat(path); err != nil { // a built-in file
		return s.ScenarioFile
	}
	return path
}

func testOptions(s spec.Spec) string {
	b := cmp.Or(s.UserBackup, &spec.UserBackup{})
	return listOf(setting("tls", s.TLS), setting("auth", s.Auth), setting("separate-wal", s.SeparateWAL), setting("profile", s.Profile),
		setting("etcd-flags", s.EtcdFlags), setting("history", s.History), setting("load", s.Workload),
		setting("bump-revision", s.BumpRevision), setting("kubernetes", s.Kubernetes != nil || b.Kubernetes != nil),
		setting("canary", b.Canary))
}

// scriptsOf returns the values of report.Test.Scripts and Arguments. It omits the scripts that those on the command line refer to, because
// a repair may add one.
func scriptsOf(s spec.Spec, others []UserCommand) (scripts, digest string) {
	commands := []UserCommand{{Flag: "backup-command", Line: s.BackupCommand}, {Flag: "restore-command", Line: s.RestoreCommand}}
	if s.Runbook != ByPeople {
		commands = append(commands, UserCommand{Flag: "runbook", Line: s.Runbook})
	}
	var paths, arguments []string
	isMasked := false
	for _, c := range append(commands, others...) {
		if c.Line == "" {
			continue
		}
		isMasked = isMasked || secret.Mask(c.Line) != c.Line
		files := []string{spec.CommandName(c.Line)}
		if argv, err := spec.ResolveCommand(c.Flag, c.Line); err == nil {
			files = userscript.CommandFiles(argv)
			for _, word := range argv[1:] {
				if !slices.Contains(files, FileSource(word)) {
					arguments = append(arguments, c.Flag, word)
				}
			}
		}
		paths = append(paths, setting(c.Flag, strings.Join(files, " ")))
	}
	if isMasked {
		digest = report.MaskedArguments
	} else if arguments != nil {
		digest = fmt.Sprintf("%.4x", sha256.Sum256(fmt.Appendf(nil, "%q", arguments)))
	}
	return listOf(paths...), digest
}

// setting returns NAME=VALUE, only the name for true, or "" for the zero value.
func setting[T comparable](name string, value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return strings.TrimSuffix(fmt.Sprintf("%s=%v", name, value), "=true")
}

func target[T any](name string, limit *T) string {
	if limit == nil {
		return ""
	}
	return fmt.Sprintf("%s=%v", name, *limit)
}

// listOf joins the items that are not empty.
func listOf(items ...string) string {
	return strings.Join(slices.DeleteFunc(items, func(item string) bool { return item == "" }), ", ")
}
