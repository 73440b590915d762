package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

// addDeprecatedEtcdFlags adds the first release's names for --etcd as deprecated aliases.
func addDeprecatedEtcdFlags(flags *pflag.FlagSet) {
	for _, name := range []string{"etcd-version", "image", "binary"} {
		flags.Var(flags.Lookup("etcd").Value, name, "")
		flag := flags.Lookup(name)
		flag.Hidden = true
		flag.Deprecated = "use --etcd"
	}
}

// unknownFlagHint returns a hint for an unknown flag that comes from the first release or from etcdctl. It returns "" for any other error.
func unknownFlagHint(command string, err error) string {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return ""
	}
	name := unknown.GetSpecifiedName()
	if hint := benchFlagHint(name); command == "bench" && hint != "" {
		return hint
	}
	if command == "inspect" && name == "wal-dir" {
		return "This command reads only the database, not the WAL"
	}
	switch name {
	case "snapshot":
		return "Use `etcd-drill check BACKUP|URL`"
	case "endpoints":
		return "Pass the URLs as the argument: `etcd-drill check URL,URL`"
	case "source", "backup", "route":
		return "Use --recovery"
	case "etcd-version", "image", "binary":
		return "Use --etcd"
	case "restore-version":
		return "Use --etcd ORIGINAL,RESTORED"
	case "mark-compacted":
		return "It is implied by --bump-revision"
	case "original-size":
		return "`etcd-drill check` uses the original cluster size unless you set --members"
	case "expect":
		return "Save the output of `sha256sum BACKUP` when you take the backup, and verify the checksum before running `etcd-drill check`"
	case "redact":
		return "The run directory contains key names, but never values. Keep it private"
	case "digest-key":
		return "Remove the flag. Each run generates its own key, so digests from different runs cannot be compared"
	case "insecure-skip-tls-verify":
		return "Use --cacert FILE with the CA that signed the cluster's certificates. " +
			"If etcd runs with --auto-tls, use fixtures/client/cert.pem from its data directory"
	}
	return ""
}

// benchFlagHint returns a hint for a flag that bench had in the first release, and "" for any other flag.
func benchFlagHint(name string) string {
	switch name {
	case "disk":
		return "Use --dir DIR"
	case "resume":
		return "Rerun the benchmark. An interrupted run prints the measurements that it completed"
	case "w", "write-out":
		return "The output is in Go benchmark format. For JSON, read bench.json in the run directory"
	case "page-cache", "revisions", "leases":
		return "Only snapshot restores are measured. Use --sizes, --members and --etcd to configure the benchmark"
	case "warm-up":
		return "The first round is always a warm-up"
	}
	return ""
}

// translateRun translates the run command to check if a backup or cluster is specified, and to rehearse otherwise.
func translateRun(flags *pflag.FlagSet, _ []string) ([]string, error) {
	if flags.Changed("snapshot") || flags.Changed("endpoints") {
		return translateCheck(flags)
	}
	return translateRehearse(flags)
}

// rehearseWithFlag returns a translator that produces a rehearse command with an extra flag.
func rehearseWithFlag(extraFlag string) func(*pflag.FlagSet, []string) ([]string, error) {
	return func(flags *pflag.FlagSet, _ []string) ([]string, error) {
		words, err := translateRehearse(flags)
		return append(words, extraFlag), err
	}
}

// translateCompare translates the compare command to rehearse --recovery=all.
func translateCompare(flags *pflag.FlagSet, args []string) ([]string, error) {
	if fault, _ := flags.GetString("fault"); fault == "unlink" {
		return nil, errors.New("--fault unlink has been removed. Use --fault wipe, which stops the member before deleting its data")
	}
	return rehearseWithFlag("--recovery=all")(flags, args)
}

// addLegacyRehearsalFlags adds the first release's flags that describe the etcd build and the recovery method.
func addLegacyRehearsalFlags(flags *pflag.FlagSet) {
	for _, name := range []string{"source", "backup", "route", "etcd-version", "restore-version", "image", "binary"} {
		flags.String(name, "", "")
	}
	flags.Bool("mark-compacted", false, "")
}

// addLegacyBackupFlags adds the flags of addLegacyRehearsalFlags, plus the first release's flags that describe a user-supplied backup.
func addLegacyBackupFlags(flags *pflag.FlagSet) {
	addLegacyRehearsalFlags(flags)
	flags.String("snapshot", "", "")
	flags.StringSlice("endpoints", nil, "")
	flags.Bool("original-size", false, "")
}

// translateCheck translates the flags to a check command. The first release restored to three members by default, so that default is made
// explicit.
func translateCheck(flags *pflag.FlagSet) ([]string, error) {
	etcd, err := translateEtcdFlags(flags)
	if err != nil {
		return nil, err
	}
	backup := stringFlag(flags, "snapshot")
	endpoints, _ := flags.GetStringSlice("endpoints")
	if (backup == "") == (len(endpoints) == 0) {
		return nil, errors.New("specify exactly one of --snapshot and --endpoints")
	}
	if name := firstGiven(flags, "source", "backup", "route"); name != "" {
		return nil, fmt.Errorf("--%s applies only to rehearsals. Remove it to check a backup", name)
	}
	for i, endpoint := range endpoints { // add a missing scheme, as etcdctl does
		switch {
		case strings.Contains(endpoint, "://"):
		case flags.Changed("cacert") || flags.Changed("cert"):
			endpoints[i] = "https://" + endpoint
		default:
			endpoints[i] = "http://" + endpoint
		}
	}
	words := append([]string{"check", cmp.Or(backup, strings.Join(endpoints, ","))}, etcd...)
	if originalSize, _ := flags.GetBool("original-size"); !originalSize && !flags.Changed("members") {
		words = append(words, "--members=3")
	}
	return words, nil
}

// translateRehearse translates the flags to a rehearse command.
func translateRehearse(flags *pflag.FlagSet) ([]string, error) {
	words := []string{"rehearse"}
	etcd, err := translateEtcdFlags(flags)
	if err != nil {
		return nil, err
	}
	words = append(words, etcd...)
	source := cmp.Or(stringFlag(flags, "source"), "snapshot")
	backup := cmp.Or(stringFlag(flags, "backup"), "after")
	var method string
	switch {
	case source == "snapshot" && backup == "after":
		method = "snapshot"
	case source == "snapshot" && backup == "before":
		method = "snapshot-before"
	case source == "db" && backup == "after":
		method = "db"
	default:
		return nil, fmt.Errorf("--source %s with --backup %s is not supported. Use --source snapshot with --backup before or after, "+
			"or --source db with --backup after", source, backup)
	}
	switch route := stringFlag(flags, "route"); {
	case route == "seed" && method != "snapshot":
		return nil, errors.New("--route seed always restores a snapshot taken after the disaster. Remove --source and --backup")
	case route != "" && route != "restore":
		words = append(words, "--recovery="+route)
	case flags.Changed("source") || flags.Changed("backup") || flags.Changed("route"):
		words = append(words, "--recovery="+method)
	}
	return words, nil
}

// translateEtcdFlags translates the first release's etcd selection flags to an --etcd flag. It returns nil if none of them is set.
func translateEtcdFlags(flags *pflag.FlagSet) ([]string, error) {
	var original, originalFlag string
	for _, name := range []string{"etcd-version", "image", "binary"} {
		value, _ := flags.GetString(name)
		if value != "" && original != "" {
			return nil, fmt.Errorf("--%s %s and --%s %s both select an etcd build. Specify only one of them",
				originalFlag, original, name, value)
		}
		if value != "" && name == "binary" { // a relative path would be mistaken for an image name
			var err error
			if value, err = filepath.Abs(value); err != nil {
				return nil, err
			}
		}
		if value != "" {
			original = value
			originalFlag = name
		}
	}
	if flags.Changed("etcd") && (original != "" || flags.Changed("restore-version")) {
		return nil, errors.New("--etcd cannot be used with --etcd-version, --restore-version, --image or --binary")
	}
	if compacted, _ := flags.GetBool("mark-compacted"); compacted && !flags.Changed("bump-revision") {
		return nil, errors.New("--mark-compacted requires --bump-revision")
	}
	if restored, _ := flags.GetString("restore-version"); restored != "" {
		defaults := hostFlags{runtime: stringFlag(flags, "runtime"), etcdFlag: etcdFlag{etcd: os.Getenv(envEtcd)}}
		fromEnv, _, err := defaults.parse()
		return []string{"--etcd=" + cmp.Or(original, fromEnv, release.Default) + "," + restored}, err
	}
	if original != "" {
		return []string{"--etcd=" + original}, nil
	}
	return nil, nil
}

// stringFlag returns the value of a string flag, or "" if the flag is not defined.
func stringFlag(flags *pflag.FlagSet, name string) string {
	value, _ := flags.GetString(name)
	return value
}
