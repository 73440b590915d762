package main

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
)

// checkEtcdFlags returns a usage error for an --etcd-flag with which the members could not start.
//
// Only the embedded etcd can be asked in advance. A different build can have other flags and accept other words, so its flags are
// rejected only for a malformed number, duration or Boolean.
func (r *rehearseCommand) checkEtcdFlags(ctx context.Context) error {
	isEmbedded := linked.Etcd().Is(r.spec.Etcd) || r.spec.Etcd == "" && r.runtime != string(host.Kube)
	for setting := range strings.FieldsSeq(r.spec.EtcdFlags) {
		rejection := embeddedEtcdRejects(ctx, setting)
		isMalformed := strings.HasSuffix(rejection, ": parse error") // see errParse in package flag
		if rejection != "" && isEmbedded || isMalformed {
			reason := cmp.Or(scenario.ExplainEtcdFlag(setting), fmt.Errorf("etcd reports: %s. See `etcd-drill etcd --help`", rejection))
			return usage(fmt.Errorf("invalid --etcd-flag %s: %w", setting, reason))
		}
	}
	if err := checkRaftTiming(r.spec); err != nil {
		return usage(fmt.Errorf("invalid --etcd-flag: %w", err))
	}
	return nil
}

// embeddedEtcdRejects returns the embedded etcd's objection to a flag. It returns "" if there is none, or if etcd cannot be asked. With
// --version, etcd exits as soon as it has parsed its flags (server/etcdmain/config.go, parse).
func embeddedEtcdRejects(ctx context.Context, setting string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	etcd := exec.CommandContext(ctx, linked.Etcd().Program, "--"+setting, "--version")
	etcd.Args[0] = "etcd"
	output, _ := etcd.CombinedOutput() // if this fails for another reason, the members report the flag when they start
	return exitcause.FlagError(strings.NewReader(string(output)))
}

// The etcd flags that checkRaftTiming compares.
const (
	heartbeatFlag = "heartbeat-interval"
	electionFlag  = "election-timeout"
)

// checkRaftTiming applies the rules that every etcd release has for its heartbeat and its election timeout (server/embed/config.go,
// Validate). The user's own build can have other defaults and rules.
func checkRaftTiming(s drill.Spec) error {
	const minHeartbeats, maxElectionMillis = 5, 50000
	heartbeat, heartbeatErr := strconv.ParseUint(cmp.Or(s.EtcdFlag(heartbeatFlag), "100"), 0, 64)
	election, electionErr := strconv.ParseUint(cmp.Or(s.EtcdFlag(electionFlag), "1000"), 0, 64)
	isRelease := s.Etcd == "" || release.IsVersion(s.Etcd)
	switch {
	case !isRelease:
	case heartbeatErr != nil || electionErr != nil || heartbeat == 0:
		return fmt.Errorf("%s and %s must be numbers of milliseconds, and greater than 0", heartbeatFlag, electionFlag)
	case election > maxElectionMillis:
		return fmt.Errorf("%s is %d, but etcd allows at most %d milliseconds", electionFlag, election, maxElectionMillis)
	case election/minHeartbeats < heartbeat:
		return fmt.Errorf("etcd requires %s (%d) to be at least %d times %s (%d). Set both flags",
			electionFlag, election, minHeartbeats, heartbeatFlag, heartbeat)
	}
	return nil
}

// raftTimingLine returns the last line of a scenario file that sets one of the flags of checkRaftTiming.
func raftTimingLine(settings []scenario.Setting) (line int) {
	for _, setting := range settings {
		if name, _, _ := strings.Cut(strings.TrimLeft(setting.Value, "-"), "="); name == heartbeatFlag || name == electionFlag {
			line = setting.Line
		}
	}
	return line
}
