package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
)

type backupCommand struct {
	checkCommand
	policy backupdir.Policy
	upload string

	dir     *backupdir.Dir
	origin  backupOrigin
	started time.Time
}

func newBackup() *cobra.Command {
	var c backupCommand
	cmd := &cobra.Command{
		Use:   "backup DIR [URLS]",
		Short: "save a snapshot of a running cluster and verify it",
		Long: `Saves a snapshot of a running cluster, verifies it as "check" does, and then
stores it in DIR under a name that contains the time in UTC. A snapshot that
could not be verified is kept as etcd-TIME-unverified.db.

On a member's host, the URL and the certificates are detected. Elsewhere,
specify client URLs. Separate multiple URLs with commas.

Nothing is deleted unless you specify --keep-last or --keep-daily.`,
		Example: `  etcd-drill backup /var/backups/etcd
  etcd-drill backup /var/backups/etcd --keep-last 24 --keep-daily 7
  etcd-drill backup backups --upload 'rclone copy "$BACKUP" remote:bucket/etcd'
  etcd-drill backup backups 10.0.0.1:2379 \
    --cacert ca.crt --cert root.crt --key root.key`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 || args[0] == "" || isCluster(args[0]) {
				return usage(fmt.Errorf("specify a directory, optionally followed by client URLs. See `%s --help`", cmd.CommandPath()))
			}
			return nil
		},
		RunE: c.execute,
	}
	flags := cmd.Flags()
	flags.IntVar(&c.policy.Last, "keep-last", 0, "keep this many of the most recent backups, and delete the others")
	flags.IntVar(&c.policy.Daily, "keep-daily", 0, "keep the last backup of each of this many days, and delete the others")
	flags.StringVar(&c.upload, "upload", "", "shell command to run on the verified backup, whose path is in $BACKUP")
	c.addCheckFlags(flags)
	return cmd
}

// addCheckFlags adds the flags of check that apply to a fresh snapshot, with defaults that suit a production host.
func (c *backupCommand) addCheckFlags(flags *pflag.FlagSet) {
	all := pflag.NewFlagSet("", pflag.ContinueOnError)
	c.addFlags(all)
	c.flagSet = flags
	for name, value := range map[string]string{"members": "1", "runtime": cmp.Or(os.Getenv(envRuntime), string(host.Process))} {
		_ = all.Lookup(name).Value.Set(value) // both are valid
		all.Lookup(name).DefValue = value
	}
	all.Lookup("members").Usage = "number of members in the test cluster"
	all.Lookup("etcd").Usage = "the etcd build to verify the snapshot with: " + etcdForms + envHint(envEtcd)
	all.Lookup("timeout").Usage = "time limit for each step: waiting for another job, the backup, and the upload"
	for _, name := range []string{
		"cacert", "cert", "key", "user", "rate", "manifest-dir", "config-file", "members", "runtime", "etcd", "rto", "verify",
		"verify-timeout", "out", "metrics", "write-out", "quiet", "timeout",
	} {
		flags.AddFlag(all.Lookup(name))
	}
	markAdvanced(flags, "members", "runtime", "verify", "verify-timeout", "out")
}

func (c *backupCommand) execute(cmd *cobra.Command, args []string) (err error) {
	catchSIGPIPE()
	ctx := cmd.Context()
	flags := cmd.Flags()
	if err := c.validateBackup(flags); err != nil {
		return err
	}
	o, err := c.locate(ctx, args[1:])
	if err != nil {
		return err
	}
	waitCtx, cancel := context.WithTimeoutCause(ctx, c.timeout, timeoutError(c.timeout))
	defer cancel()
	c.dir, err = backupdir.Open(waitCtx, args[0], func() { c.sayf("Waiting for another backup job in %s.", shell.Path(args[0])) })
	if err != nil {
		return fmt.Errorf("cannot use the backup directory: %w", err)
	}
	defer func() { err = errors.Join(err, c.dir.Close()) }()
	if err := c.salvage("from an interrupted job "); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.salvage("")) }()
	if c.origin, err = c.chooseOrigin(ctx, o); err != nil {
		return err
	}
	spec := c.spec
	spec.UserBackup = &drill.UserBackup{Living: c.origin.target, SaveTo: c.dir.Partial()}
	if err := spec.Check(); err != nil {
		return err
	}
	c.configureTLS(&spec, false)
	c.started = time.Now()
	c.conclude = c.store
	return errors.Join(c.run(ctx, spec), c.origin.problem)
}

func (c *backupCommand) validateBackup(flags *pflag.FlagSet) error {
	for name, value := range map[string]int{"keep-last": c.policy.Last, "keep-daily": c.policy.Daily} {
		if flags.Changed(name) && value < 1 {
			return usage(fmt.Errorf("invalid --%s %d: must be at least 1. To keep all backups, remove the flag", name, value))
		}
	}
	if flags.Changed("upload") && c.upload == "" {
		return usage(errors.New("--upload is empty. Check the command for an unset variable"))
	}
	return c.validate(flags)
}

// store gives a verified snapshot its final name, uploads it and applies the retention policy.
func (c *backupCommand) store(ctx context.Context, summary *report.Summary) (err error) {
	result := summary.Drills[0]
	if !result.IsBackupVerified() {
		return nil // execute keeps the snapshot
	}
	backup := backupdir.Backup{
		Source:   c.origin.source(result.Backup.Taken.Cluster),
		Time:     c.started,
		Revision: result.Backup.RestorePoint,
		Members:  len(result.Backup.Taken.Members),
		Keys:     result.Backup.LastingKeys(),
	}
	if summary.BackupFile, err = c.dir.Commit(backup); err != nil {
		return fmt.Errorf("store the backup: %w", err)
	}
	c.sayf("Saved %s", shell.Path(summary.BackupFile))
	if err := c.runUpload(ctx, summary.BackupFile); err != nil {
		return err
	}
	if isHealthy := result.Backup.Taken.Halted == "" && c.origin.problem == nil; !isHealthy {
		c.sayf("Nothing was deleted, because the cluster is not healthy.")
		return nil
	}
	pruning, err := c.dir.Prune(backup.Source, c.policy)
	for _, path := range pruning.Deleted {
		c.sayf("Deleted %s", shell.Path(path))
	}
	for _, note := range pruning.Notes {
		c.sayf("%s", note)
	}
	if err != nil {
		return fmt.Errorf("delete old backups: %w", err)
	}
	return nil
}

// runUpload runs the command of --upload, if there is one.
func (c *backupCommand) runUpload(ctx context.Context, file string) error {
	if c.upload == "" {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, timeoutError(c.timeout))
	defer cancel()
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	state, err := userscript.Command{
		Args:   []string{"/bin/sh", "-c", "export BACKUP=$1; shift\n" + c.upload, "--upload", file},
		Stdout: os.Stderr,
		Stderr: os.Stderr,
		Guard:  []string{linked.Etcd().Program, guardCommand},
	}.Run(ctx)
	if err = cmp.Or(err, context.Cause(ctx)); err == nil && !state.Success() {
		err = errors.New(state.String())
	}
	if err != nil {
		return fmt.Errorf("the --upload command failed: %w. The backup was kept, and nothing was deleted", err)
	}
	c.sayf("The --upload command succeeded.")
	return nil
}

// salvage keeps a snapshot that has not been verified. origin describes it in the message.
func (c *backupCommand) salvage(origin string) error {
	path, err := c.dir.Salvage()
	if err != nil {
		return fmt.Errorf("keep the unverified snapshot: %w", err)
	}
	if path != "" {
		c.sayf("The snapshot %swas not verified. It was kept as %s", origin, shell.Path(path))
	}
	return nil
}

// sayf prints a line of the result. With JSON output, it goes to standard error.
func (c *backupCommand) sayf(format string, args ...any) {
	out := os.Stdout
	if c.json() {
		out = os.Stderr
	}
	fmt.Fprintln(wrapped(out), shell.Escape(fmt.Sprintf(format, args...)))
}

// localMember returns the member on this host, which must have a client URL.
func (c *backupCommand) localMember(ctx context.Context) (node.Member, error) {
	member, err := node.Discover(ctx, node.Options{ManifestDir: c.manifestDir, ConfigFile: c.configFile, Getenv: os.Getenv})
	if err == nil && !slices.ContainsFunc(member.ClientURLs, isURL) {
		err = fmt.Errorf("%w: its client URL is unknown", node.ErrNoMember)
	}
	if errors.Is(err, node.ErrNoMember) || errors.As(err, new(*node.DistributionError)) {
		err = usage(fmt.Errorf("%w. Specify the cluster's client URLs after the directory, along with --cacert, --cert and --key", err))
	}
	return member, err
}
