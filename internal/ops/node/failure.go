package node

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// The limits for reading etcd's log.
const (
	journalLines   = "2000"
	journalTimeout = 5 * time.Second
	maxPodLogBytes = 1 << 20
)

// Failure is what etcd's log says about its exits.
type Failure struct {
	// Exit describes the last run, which may be later than the message.
	Exit exitcause.Exit
	// Time is the message's timestamp. It is zero if the log does not show it.
	Time time.Time
	// Message is one line. It comes from a log, so it must be escaped before it is printed.
	Message string
}

// LastFailure returns etcd's last fatal message from the unit's journal or the static pod's logs. The message is empty if there is
// none, if the log cannot be read, or if etcd has been ready to serve clients since.
func (m Member) LastFailure(ctx context.Context) Failure {
	var log string
	switch {
	case m.Manifest != "" || m.distribution == "rke2":
		log = m.host.podLog()
	case m.distribution != "":
		log = journal(ctx, m.supervisor().Unit)
	case m.Startup != nil && m.Startup.Unit != nil:
		log = journal(ctx, m.Startup.Unit.Name)
	}
	at, message := exitcause.LastFailure(log)
	return Failure{Exit: exitcause.LastExit(log), Time: at, Message: message}
}

// journal returns the end of a unit's journal.
func journal(ctx context.Context, unit string) string {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, "journalctl", "--unit="+unit, "--lines="+journalLines, "--output=short-iso", "--all", "--no-pager")
	command.Stdin = strings.NewReader("") // the default would need /dev/null
	command.WaitDelay = time.Second
	output, err := command.Output()
	if err != nil { // partial output may lack the line that shows a later successful start
		return ""
	}
	return string(output)
}

// podLog returns the ends of the logs of etcd's previous and current containers, in that order.
func (h host) podLog() string {
	paths := glob.In(filepath.Join(h.root, "var/log/pods"), "kube-system_etcd-*/etcd/*.log")
	modified := map[string]time.Time{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			modified[path] = info.ModTime()
		}
	}
	slices.SortStableFunc(paths, func(a, b string) int { return modified[a].Compare(modified[b]) })
	var log strings.Builder
	for _, path := range paths[max(len(paths)-2, 0):] {
		text, isCut := readEnd(path)
		if isCut { // the part that was skipped may show a successful start
			log.Reset()
		}
		log.WriteString(text + "\n")
	}
	return log.String()
}

// readEnd returns at most maxPodLogBytes from the end of a file, or "" if it cannot be read.
func readEnd(path string) (text string, isCut bool) {
	file, err := os.Open(path)
	if err != nil {
		return "", false
	}
	defer file.Close() //nolint:errcheck // read-only
	info, err := file.Stat()
	if err != nil {
		return "", false
	}
	offset := max(info.Size()-maxPodLogBytes, 0)
	content, _ := io.ReadAll(io.NewSectionReader(file, offset, maxPodLogBytes)) // the log is only evidence
	return string(content), offset > 0
}
