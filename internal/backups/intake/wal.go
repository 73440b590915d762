package intake

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ErrWritesInWAL means that a data directory's WAL has writes that a restore of its database would lose.
var ErrWritesInWAL = errors.New("a restore would lose writes that are only in the WAL")

// checkWALs returns an error if the WAL of a data directory may have writes that the newest backup lacks. A user who has specified a
// database file accepts the loss of its WAL.
func (c Choice) checkWALs(source recovery.Source) error {
	for _, b := range slices.Concat([]*Backup{c.Newest}, c.eligible) {
		layout, ok := memberfiles.Around(b.db)
		if !ok || !b.kind.isDataDirectory() || b.isExplicit {
			continue
		}
		if lost := lostWrites(layout, source, b == c.Newest); lost != "" {
			return c.withReplayAdvice(fmt.Errorf("%w of %s: %s", ErrWritesInWAL, shell.Path(c.name(b)), lost))
		}
	}
	return nil
}

func (c Choice) withReplayAdvice(err error) error {
	var inputs []string
	file := c.name(c.Newest)
	if c.Newest.kind.isDataDirectory() && !c.Newest.isExplicit {
		file = filepath.Join(file, "snap", "db")
	} else {
		inputs = append(inputs, shell.Path(file))
	}
	for _, other := range c.eligible {
		if other.kind.isDataDirectory() && other.SharesMember(c.Newest) {
			inputs = append(inputs, shell.Path(c.name(other)))
		}
	}
	database := shell.Path(file)
	if c.inArchive {
		inputs = []string{shell.Path(c.location)}
		database = "the archive's file " + DisplayName(c.Newest.Name) + " after you have extracted it"
	}
	return problem.Next(err, "%s", ReplayAdvice(strings.Join(inputs, " "), database))
}

// ReplayAdvice returns the remedy for ErrWritesInWAL. Its arguments are quoted for a shell.
func ReplayAdvice(inputs, database string) string {
	return "Run `etcd-drill replay " + inputs + " --save recovered.db`, and restore that file. " +
		"To lose these writes instead, specify " + database
}

// lostWrites describes what a WAL has in addition to a backup, or returns "". isOwn is set if the backup is the database next to it.
func lostWrites(layout memberfiles.Layout, source recovery.Source, isOwn bool) string {
	if !layout.HasWAL() {
		return ""
	}
	files, err := memberfiles.Read(layout, nil)
	if err != nil {
		return "the WAL cannot be read (" + shell.Escape(err.Error()) + ")"
	}
	defer files.Close()
	writes := files.WritesAfterBackup(source)
	if isOwn { // even after a gap
		writes = files.WritesAfter(source.RaftIndex)
	}
	switch {
	case writes > 0:
		return english.Plural(writes, "write request", "")
	case isOwn && len(files.WAL.Damage) > 0:
		return "their number is unknown, because " + files.WALProblem()
	}
	return ""
}
