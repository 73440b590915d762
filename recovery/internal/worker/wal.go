package worker

import (
	"cmp"
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// readMemberFiles audits a database without a checksum, and inspects the other files if the database is in a data directory. An unreadable
// WAL is only a warning, because a restore does not need the WAL.
func readMemberFiles(task CheckTask, source *recovery.Source) error {
	layout, inDataDir := memberfiles.Around(source.Path)
	if !inDataDir {
		return audit(task, &memberfiles.Files{}, source)
	}
	files, err := memberfiles.Read(layout, nil)
	if err != nil {
		source.Warnings = append(source.Warnings, fmt.Sprintf("the WAL cannot be read (%s), so the writes stored only in the WAL were not "+
			"counted. If the member crashed, a restore would lose them", shell.Escape(err.Error())))
		return audit(task, &memberfiles.Files{}, source)
	}
	defer files.Close()
	if err := audit(task, files, source); err != nil {
		return err
	}
	describeWAL(files, source)
	return nil
}

// audit searches a database without a checksum for signs of lost writes.
func audit(task CheckTask, files *memberfiles.Files, source *recovery.Source) error {
	if source.Hashed() {
		return nil
	}
	database := &memberfiles.Database{Source: *source}
	files.Audit(database, cmp.Or(task.Copy, source.Path))
	if database.Suspicion != "" {
		source.Warnings = append(source.Warnings, database.Suspicion)
	}
	if objection := database.Objection(); objection != "" && task.Lenient {
		source.Warnings = append(source.Warnings, "the database is inconsistent, so keys may be missing or outdated: "+objection)
		return nil
	}
	return database.Err
}

// describeWAL sets source.LoggedVersion and source.V2Keys, and warns about writes that are only in the WAL.
func describeWAL(files *memberfiles.Files, source *recovery.Source) {
	warn := func(format string, args ...any) {
		source.Warnings = append(source.Warnings, fmt.Sprintf(format, args...))
	}
	files.Database = &memberfiles.Database{Source: *source}
	source.LoggedVersion = files.LoggedVersion()
	if source.StorageVersion == "" { // etcd 3.6 has no v2 API
		source.V2Keys = files.V2Keys()
	}
	const remedy = "To recover as much as possible, run `etcd-drill replay DATA-DIR --save FILE`, and add other members' data directories"
	switch {
	case files.WAL == nil:
		warn("the data directory has no WAL (etcd may use a separate --wal-dir). " +
			"If the member crashed, a restore would lose any writes stored only in the WAL")
	case len(files.WAL.Damage) > 0:
		noteCorruption(source, fmt.Sprintf("the WAL cannot be read at %s, so it may have had writes that the database lacks. %s",
			files.WAL.Damage[0], remedy))
	case files.WALIsBehind() && len(source.Members) == 0: // that command removes the members, and renumbers the WAL's entries
		warn("the WAL ends before the database, as in a copy from `etcdctl backup --with-v3` of etcd 3.4. " +
			"If the member crashed, a restore would lose any writes stored only in the WAL")
	case files.WALIsBehind():
		noteCorruption(source, "the WAL has been cut short and ends before the database, so it may have had further writes. "+remedy)
	case files.WAL.CutShort: // it may have lost only the space that etcd allocates in advance
		warn("the WAL has been cut short, so it may have had writes that the database lacks. %s", remedy)
	}
	writes := files.WritesAfter(source.RaftIndex)
	if writes == 0 {
		return
	}
	advice := "If most members still have their original data directories, restart etcd from those directories instead. Otherwise, recover"
	if answer, _ := files.WouldStart(); answer == memberfiles.No || files.WALProblem() != "" {
		advice = "Recover"
	}
	warn("a restore would lose %s stored only in the WAL. %s the writes with `etcd-drill replay DATA-DIR --save FILE`",
		english.Plural(writes, "write", ""), advice)
}
