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

// addFormerEtcds adds the names that --etcd had in the first release.
func addFormerEtcds(flags *pflag.FlagSet) {
	for _, name := range []string{"etcd-version", "image", "binary"} {
		flags.Var(flags.Lookup("etcd").Value, name, "")
		flag := flags.Lookup(name)
		flag.Hidden, flag.Deprecated = true, "use --etcd"
	}
}

// insteadOf says what to use in place of a flag of the first release or of etcdctl. It is empty for others.
func insteadOf(command string, err error) string {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return ""
	}
	const (
		backup = "use etcd-drill check BACKUP|URL"
		way    = "use --recovery"
		etcd   = "use --etcd"
		bench  = "etcd-drill bench measures restores from a snapshot only, by --sizes, --members and --etcd"
		text   = "etcd-drill bench prints Go benchmark text; `benchstat -format csv` makes a table of it"
	)
	ofBench := map[string]string{
		"disk": "use --dir FOLDER", "resume": "start again; an interrupted run has printed what it measured", "w": text, "write-out": text,
		"page-cache": bench, "revisions": bench, "leases": bench, "warm-up": "the first round is always a warm-up",
	}
	name := unknown.GetSpecifiedName()
	switch {
	case command == "bench" && ofBench[name] != "":
		return ofBench[name]
	case command == "inspect" && name == "wal-dir":
		return "etcd-drill inspect reads the database, and not the write-ahead log"
	}
	return map[string]string{
		"snapshot": backup, "endpoints": "write the URLs as the argument: etcd-drill check URL,URL", "source": way, "backup": way, "route": way,
		"etcd-version": etcd, "restore-version": "use --etcd LOST,RESTORED", "image": etcd, "binary": etcd,
		"mark-compacted": "--bump-revision includes it", "original-size": "it is what etcd-drill check does without --members",
		"expect":     "write down `sha256sum BACKUP` when the backup is made, and compare it before the check",
		"redact":     "the run folder holds names of keys, so keep it to yourself; it never holds values",
		"digest-key": "leave it out; every run draws its own key, so digests of two runs cannot be compared",
		"insecure-skip-tls-verify": "use --cacert FILE, with the CA that signed the certificates of the cluster; " +
			"with --auto-tls it is fixtures/client/cert.pem in the data directory",
	}[name]
}

// runOf returns the check of a backup if one is named, or else a rehearsal.
func runOf(flags *pflag.FlagSet, _ []string) ([]string, error) {
	if flags.Changed("snapshot") || flags.Changed("endpoints") {
		return checkOf(flags)
	}
	return rehearsalOf(flags)
}

// with returns a rehearsal with one more flag.
func with(more string) func(*pflag.FlagSet, []string) ([]string, error) {
	return func(flags *pflag.FlagSet, _ []string) ([]string, error) {
		words, err := rehearsalOf(flags)
		return append(words, more), err
	}
}

// comparisonOf returns the rehearsal of every recovery.
func comparisonOf(flags *pflag.FlagSet, args []string) ([]string, error) {
	if fault, _ := flags.GetString("fault"); fault == "unlink" {
		return nil, errors.New("etcd-drill deletes no directory under a running member any more; use --fault wipe, which stops it first")
	}
	return with("--recovery=all")(flags, args)
}

// addRehearsal adds the former flags that describe a disaster and the recovery.
func addRehearsal(flags *pflag.FlagSet) {
	for _, name := range []string{"source", "backup", "route", "etcd-version", "restore-version", "image", "binary"} {
		flags.String(name, "", "")
	}
	flags.Bool("mark-compacted", false, "")
}

// addBackup also adds those that describe a backup of the user.
func addBackup(flags *pflag.FlagSet) {
	addRehearsal(flags)
	flags.String("snapshot", "", "")
	flags.StringSlice("endpoints", nil, "")
	flags.Bool("original-size", false, "")
}

// checkOf returns the check of a backup. Without a size, it was restored to three members.
func checkOf(flags *pflag.FlagSet) ([]string, error) {
	etcd, err := etcdOf(flags)
	backup, _ := flags.GetString("snapshot")
	endpoints, _ := flags.GetStringSlice("endpoints")
	if err == nil && (backup == "") == (len(endpoints) == 0) {
		err = errors.New("give --snapshot or --endpoints, and not both")
	}
	if name := firstGiven(flags, "source", "backup", "route"); err == nil && name != "" {
		err = fmt.Errorf("--%s is for a cluster that etcd-drill breaks; leave it out to check a backup", name)
	}
	for i, endpoint := range endpoints { // as etcdctl completes them
		switch {
		case strings.Contains(endpoint, "://"):
		case flags.Changed("cacert") || flags.Changed("cert"):
			endpoints[i] = "https://" + endpoint
		default:
			endpoints[i] = "http://" + endpoint
		}
	}
	words := append([]string{"check", cmp.Or(backup, strings.Join(endpoints, ","))}, etcd...)
	if original, _ := flags.GetBool("original-size"); !original && !flags.Changed("members") {
		words = append(words, "--members=3")
	}
	return words, err
}

// rehearsalOf returns the rehearsal of a disaster.
func rehearsalOf(flags *pflag.FlagSet) ([]string, error) {
	words := []string{"rehearse"}
	etcd, err := etcdOf(flags)
	if err != nil {
		return nil, err
	}
	words = append(words, etcd...)
	text := func(name string) string { value, _ := flags.GetString(name); return value }
	source, backup := cmp.Or(text("source"), "snapshot"), cmp.Or(text("backup"), "after")
	way, known := map[string]string{"snapshot after": "snapshot", "snapshot before": "snapshot-before", "db after": "db"}[source+" "+backup]
	if !known {
		return nil, fmt.Errorf(
			"no recovery from --source %s --backup %s: choose snapshot or db, and before or after; a db is copied after the disaster",
			source,
			backup,
		)
	}
	switch route := text("route"); {
	case route == "seed" && way != "snapshot":
		return nil, fmt.Errorf("--route seed restores a snapshot that is saved after the disaster; leave out --source and --backup")
	case route != "" && route != "restore":
		words = append(words, "--recovery="+route)
	case flags.Changed("source") || flags.Changed("backup") || flags.Changed("route"):
		words = append(words, "--recovery="+way)
	}
	return words, nil
}

// etcdOf joins the flags that named an etcd.
func etcdOf(flags *pflag.FlagSet) ([]string, error) {
	var lost string
	for _, name := range []string{"etcd-version", "image", "binary"} {
		value, _ := flags.GetString(name)
		if value != "" && lost != "" {
			return nil, fmt.Errorf("%s and --%s %s name two etcds; give one, whose version the report shows", lost, name, value)
		}
		if value != "" && name == "binary" { // a relative one would be taken for an image
			var err error
			if value, err = filepath.Abs(value); err != nil {
				return nil, err
			}
		}
		lost = cmp.Or(value, lost)
	}
	if flags.Changed("etcd") && (lost != "" || flags.Changed("restore-version")) {
		return nil, errors.New("--etcd names all etcds; leave out --etcd-version, --restore-version, --image and --binary")
	}
	if compacted, _ := flags.GetBool("mark-compacted"); compacted && !flags.Changed("bump-revision") {
		return nil, errors.New("--mark-compacted needs --bump-revision")
	}
	if restored, _ := flags.GetString("restore-version"); restored != "" {
		where, _ := flags.GetString("runtime")
		given, _, err := (&hostFlags{runtime: where, etcdFlag: etcdFlag{os.Getenv(envEtcd)}}).parse()
		return []string{"--etcd=" + cmp.Or(lost, given, release.Default) + "," + restored}, err
	}
	if lost != "" {
		return []string{"--etcd=" + lost}, nil
	}
	return nil, nil
}
