// Package backuptool runs the backup commands of the etcd build under test: snapshot save, status and restore. It also gives
// them the input that a successful recovery never does.
//
// The tools' promises come from their flags, and from client/v3/snapshot, etcdutl/snapshot and server/etcdserver/bootstrap.go in etcd 3.7.
// A trial tests one promise in a temporary directory, and the step backup-tools runs all trials. trial_save.go, trial_status.go and
// trial_restore.go list them, along with the promises that are tested elsewhere or not at all. For the requirements, and for what the tools
// do not promise, see docs/checks.md#trials-of-the-tools.
//
// # Promises of --force-new-cluster
//
// This flag has no trials. Files of the built-in suite test its promises:
//
//   - The member keeps its IDs and its committed data, even after a kill and at later restarts (changed-and-forced.yaml).
//   - It removes the voters and learners that its WAL lists (changed-and-forced.yaml).
//   - It removes those that only its Raft snapshot lists (seed-and-force.yaml). deploy/known-findings.yaml has the releases that keep a
//     learner.
//   - It removes the members with which the cluster was restored (restored-and-forced.yaml).
//   - It works after the first WAL file has been purged (wal.yaml).
//   - New members can join, and an old member is rejected (every forced cluster).
//
// Nothing tests that it discards uncommitted entries. Their writes have an unknown outcome, so either result is correct for a client.
//
// # Adding a trial
//
// Add the promise to one of the lists, and a script that breaks it to drill/drilltest/trials_test.go. If no script can break it, inject a
// defect in e2e/defects_builtin_soak_test.go. If a release breaks it, add that release to trialHasKnownBug in internal/verify/contract.go,
// which turns the failure into a warning.
package backuptool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// fileName is the snapshot's name in a tool's working directory.
const fileName = "snapshot.db"

// SaveCommand is the command line that Save runs.
const SaveCommand = "etcdctl snapshot save " + fileName

// Runner runs the tools of one member's build.
type Runner struct {
	Member   *harness.Member
	Security *harness.Security // nil without TLS
	Login    harness.Login
	// TempDir is an absolute path for the tools' working directories. It must be on the same file system as the saved snapshots.
	TempDir string
	// DiskServer is the binary that serves faulty disks, or empty. RunID identifies the run whose cleanup removes their mount.
	DiskServer string
	RunID      string
}

// Error is a failure of a tool itself, as opposed to one of the runtime or the machine.
type Error struct {
	Command string
	Problem string // completes a sentence that starts with the command
	// Transient is set if the tool exited with an error or timed out, which a member that did not respond in time can also cause.
	Transient bool
	TimedOut  bool
}

// Error implements error.
func (e *Error) Error() string { return "`" + e.Command + "` " + e.Problem }

// Save runs SaveCommand against the member, and moves the snapshot to a new file at path. It returns the latest time that is known to
// precede the request. The error is an *Error if etcdctl failed, and wraps harness.ErrUnsupported if it cannot run.
func (r Runner) Save(ctx context.Context, path string, timeout time.Duration) (requested time.Time, err error) {
	if _, err := os.Lstat(path); err == nil {
		return requested, &fs.PathError{Op: "save snapshot", Path: path, Err: fs.ErrExist}
	}
	dir, err := os.MkdirTemp(r.TempDir, "tool-")
	if err != nil {
		return requested, err
	}
	defer func() { err = errors.Join(err, filetree.RemoveAll(dir)) }()
	env, err := r.writeCredentials(dir)
	if err != nil {
		return requested, err
	}
	env = append(env, patientEnv(timeout)...)
	requested = time.Now()
	output, err := r.run(ctx, SaveCommand, harness.Tool{Env: env, Connect: true, Dir: dir}, timeout)
	if err != nil {
		return requested, err
	}
	if _, local := r.Member.Local(); local { // the clock of a container engine may differ
		requested = requestTime(output, requested)
	}
	saved := filepath.Join(dir, fileName)
	if info, err := os.Lstat(saved); errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		return requested, &Error{Command: SaveCommand, Problem: "reported success, but did not create the file"}
	}
	return requested, errors.Join(os.Chmod(saved, 0o600), os.Rename(saved, path))
}

// patientEnv returns the variables that replace etcdctl's default timeouts, which are too short on a busy machine.
func patientEnv(timeout time.Duration) []string {
	return []string{"ETCDCTL_DIAL_TIMEOUT=" + timeout.String(), "ETCDCTL_KEEPALIVE_TIMEOUT=" + timeout.String()}
}

// writeCredentials writes a client certificate to dir, and returns the variables with which etcdctl finds it and logs in.
func (r Runner) writeCredentials(dir string) (env []string, err error) {
	if r.Login.Password != "" {
		env = append(env, "ETCDCTL_USER="+r.Login.User, "ETCDCTL_PASSWORD="+r.Login.Password)
	}
	if r.Security == nil {
		return env, nil
	}
	authority, certificate, key, err := r.Security.ClientFiles(cmp.Or(r.Login.User, "etcd-drill"))
	if err != nil {
		return nil, err
	}
	for variable, content := range map[string][]byte{"CACERT": authority, "CERT": certificate, "KEY": key} {
		name := strings.ToLower(variable) + ".pem"
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return nil, err
		}
		env = append(env, "ETCDCTL_"+variable+"="+name)
	}
	return env, nil
}

// requestTime returns the time of the log entry that etcdctl writes right before its request (client/v3/snapshot/v3_snapshot.go), or start
// if the output has no such entry. A snapshot must contain the writes up to that time, which is later than start by etcdctl's startup time.
func requestTime(output string, start time.Time) time.Time {
	for line := range strings.Lines(output) {
		var entry struct{ TS, Msg string }
		if json.Unmarshal([]byte(line), &entry) != nil || entry.Msg != "created temporary db file" {
			continue
		}
		if at, err := time.Parse("2006-01-02T15:04:05Z0700", entry.TS); err == nil && at.After(start) && at.Before(time.Now()) {
			return at
		}
	}
	return start
}

// run runs a command line, with the other settings from tool, and returns its output.
func (r Runner) run(ctx context.Context, command string, tool harness.Tool, timeout time.Duration) (string, error) {
	var output bytes.Buffer
	words := strings.Fields(command)
	tool.Program = words[0]
	tool.Args = words[1:]
	tool.File = fileName
	tool.Output = &output
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := r.Member.RunTool(limited, tool)
	var exit *harness.ExitError
	switch {
	case err == nil || errors.Is(err, harness.ErrUnsupported):
		return output.String(), err
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case limited.Err() != nil:
		return "", &Error{Command: command, Problem: "timed out after " + timeout.Round(time.Second).String(), Transient: true, TimedOut: true}
	case !errors.As(err, &exit):
		return "", fmt.Errorf("run `%s`: %w: %w", command, harness.ErrRuntime, err)
	}
	reason := failureLine(output.String())
	cause := exitcause.Cause(exit.Code, reason)
	if cause.Found() && tool.Connect && collect.HasExited(ctx, r.Member) {
		cause = exitcause.External{} // a tool in the member's container is killed when the member exits
	}
	if cause = cmp.Or(cause, exitcause.Limit(output.String())); cause.Found() {
		err = fmt.Errorf("`%s` could not run because the test machine failed (%s): %w", command, cause, err)
		return "", cause.WithRemedy(err)
	}
	return "", &Error{Command: command, Problem: strings.TrimSuffix(exit.Error()+": "+reason, ": "), Transient: true}
}

// failureLine returns the line of a tool's output that explains its failure: the reason of a panic, or else the last line.
func failureLine(output string) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	for _, line := range lines {
		if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			return line
		}
	}
	return lines[len(lines)-1]
}
