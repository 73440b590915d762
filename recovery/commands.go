package recovery

import (
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcd/restoreargs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Commands returns the POSIX shell commands that perform the plan manually. For RouteRestore, there is one command per member, with flags
// that etcdutl has supported since 3.5 (3.5.10 for a bump). For other recovery methods, there is one command per step, followed by a
// comment with the host to run it on.
func (p Plan) Commands() []string {
	if len(p.Steps) == 0 {
		return p.restoreCommands()
	}
	lines := make([]string, 0, len(p.Steps))
	for _, step := range p.Steps {
		lines = append(lines, step.String())
	}
	return lines
}

// restoreCommands returns the restore command for each member of the plan.
func (p Plan) restoreCommands() []string {
	lines := make([]string, 0, len(p.Members))
	for _, member := range p.Members {
		words := append([]string{p.Tool()}, p.restoreArgs(member, p.Source.Path)...)
		for i, word := range words {
			if word == p.Source.Path {
				words[i] = QuotePath(word)
			} else {
				words[i] = Quote(word)
			}
		}
		lines = append(lines, strings.Join(words, " "))
	}
	return lines
}

// Tool returns the name of the command that restores the backup: etcdutl, or etcdctl for releases before 3.5, unless Restorer is set.
func (p Plan) Tool() string {
	if p.Restorer != "" {
		return p.Restorer
	}
	if etcdversion.IsKnown(p.Version) && !etcdversion.HasEtcdutl(p.Version) {
		return "etcdctl"
	}
	return "etcdutl"
}

// restoreArgs returns the arguments that restore a member from the backup at backupPath.
func (p Plan) restoreArgs(member MemberPlan, backupPath string) []string {
	return restoreargs.Member{
		Backup:         backupPath,
		Name:           member.Name,
		InitialCluster: member.InitialCluster,
		Token:          string(p.Layout.Token),
		PeerURLs:       member.PeerURL,
		DataDir:        member.DataDir,
		WALDir:         member.WALDir,
		SkipHashCheck:  p.SkipHashCheck,
		Bump:           p.BumpRevision,
	}.Args()
}

// Quote returns text as a single shell word that is safe to print. Text with control characters or invalid UTF-8 is written as $'...',
// which bash, zsh and POSIX.1-2024 shells understand.
func Quote(word string) string { return shell.Quote(word) }

// QuotePath is like Quote, but also keeps commands from mistaking the path for a flag.
func QuotePath(path string) string { return shell.Path(path) }

// IsPrintable reports whether a terminal displays text unchanged and on one line.
func IsPrintable(text string) bool { return shell.IsPrintable(text) }
