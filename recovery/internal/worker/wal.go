package worker

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// readMemberFiles inspects the other files if the database is in a data directory. It sets source.LoggedVersion and source.V2Keys, and
// warns about writes that are only in the WAL. An unreadable WAL is only a warning, because a restore does not need the WAL.
func readMemberFiles(source *recovery.Source) {
	memberDir, inDataDir := strings.CutSuffix(filepath.ToSlash(source.Path), "/snap/db")
	if !inDataDir {
		return
	}
	warn := func(format string, args ...any) {
		source.Warnings = append(source.Warnings, fmt.Sprintf(format, args...))
	}
	files, err := memberfiles.Read(memberfiles.Layout{SnapDir: filepath.Dir(source.Path), WALDir: filepath.Join(memberDir, "wal")}, nil)
	if err != nil {
		warn("the WAL cannot be read (%s), so the writes stored only in the WAL were not counted. If the member crashed, a restore would "+
			"lose them", shell.Escape(err.Error()))
		return
	}
	defer files.Close()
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
		warn("the WAL cannot be read at %s, so it may have had writes that the database lacks. %s", files.WAL.Damage[0], remedy)
	case files.WALIsBehind() || files.WAL.CutShort:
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
