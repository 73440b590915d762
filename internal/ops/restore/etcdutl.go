package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/etcd/restoreargs"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Etcdutl is the etcdutl binary that restores the backup. It is started under the name etcdutl, so Path may be a binary that embeds it.
type Etcdutl struct {
	Path        string
	Description string // for the user, such as "etcdutl 3.7.4 (embedded)"
}

// restoreArgs returns the arguments that restore one member. walDir may be empty.
func restoreArgs(source recovery.Source, plan Plan, members Members, local Member, dataDir, walDir string) []string {
	return restoreargs.Member{
		Backup:         source.Path,
		Name:           local.Name,
		InitialCluster: members.String(),
		Token:          string(plan.token()),
		PeerURLs:       local.peerURLList(),
		DataDir:        dataDir,
		WALDir:         walDir,
		SkipHashCheck:  true, // already verified, and the caller checks that the file has not changed
		Bump:           uint64(plan.revision - source.LastRecord),
	}.Args()
}

// run runs etcdutl, which is killed if this process exits. If the disk is full, the error wraps the syscall.Errno.
func (e Etcdutl) run(ctx context.Context, args []string) error {
	var output strings.Builder
	cmd := exec.CommandContext(ctx, e.Path, args...)
	cmd.Args[0] = "etcdutl"
	cmd.Stdin = strings.NewReader("") // the default would need /dev/null
	cmd.Stdout = &output
	cmd.Stderr = &output
	// With ETCD_VERIFY, etcdutl fails if the WAL has its own directory.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "ETCD_VERIFY=") })
	starter := subprocess.NewStarter()
	defer starter.Close()
	if err := starter.Start(cmd); err != nil {
		return fmt.Errorf("start etcdutl: %w", err)
	}
	err := cmd.Wait()
	if err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	// The output is the only place where a separate process reports the failed system call.
	for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT} {
		if strings.Contains(output.String(), errno.Error()) {
			return fmt.Errorf("etcdutl failed: %w", errno)
		}
	}
	return fmt.Errorf("etcdutl failed: %w", errors.Join(err, reasonIn(output.String())))
}

// reasonIn returns the line of etcdutl's output that explains its failure, or else the last line. It returns nil if there is no output.
func reasonIn(output string) error {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	reason := lines[len(lines)-1]
	for _, line := range lines {
		if strings.HasPrefix(line, "Error: ") || strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			reason = line
			break
		}
	}
	if reason == "" {
		return nil
	}
	return errors.New(reason)
}
