package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/blob"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The reasons for not restoring a backup that the user has not named.
var (
	// ErrInDoubt means that the newest backup in a directory or an archive may not be the one that loses least.
	ErrInDoubt = errors.New("no backup was chosen")
	// ErrWritesInWAL means that a data directory's WAL has writes that a restore of its database would lose.
	ErrWritesInWAL = errors.New("a restore would lose writes that are only in the WAL")
)

// maxCandidates limits how many backups a refusal lists.
const maxCandidates = 5

// selection is the choice of a backup from a directory or an archive.
type selection struct {
	chosen  *Backup
	backups []*Backup // the eligible ones, newest first
	// location is the directory or the archive, as the user knows it.
	location  string
	inArchive bool
}

func (s selection) name(b *Backup) string { return filepath.Join(s.location, b.Name) }

// CheckChoice decides whether a backup may be restored although the user has specified only its directory or archive. It returns an error
// that wraps ErrInDoubt or ErrWritesInWAL if something else there may lose less. source is the result of Check.
func (r Received) CheckChoice(ctx context.Context, w offline.Worker, source recovery.Source) error {
	for _, s := range r.selections {
		doubt, better, err := s.doubt(ctx, w, source)
		if err != nil {
			return err
		}
		if doubt != "" {
			return s.withCandidates(fmt.Errorf("%w, because %s", ErrInDoubt, doubt), better, r.command)
		}
		for _, b := range slices.Concat([]*Backup{s.chosen}, s.backups) {
			if layout, ok := memberfiles.Around(b.db); ok && b.kind.isDataDirectory() {
				if err := s.checkWAL(b, layout, source); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// doubt explains why the chosen backup may be the wrong one, or returns "". better is the backup that the reason points to, if any.
func (s selection) doubt(ctx context.Context, w offline.Worker, source recovery.Source) (doubt string, better *Backup, err error) {
	chosen := s.chosen
	name := DisplayName(chosen.Name)
	if chosen.isUnverified() {
		return "`etcd-drill backup` did not verify the newest one, " + name, nil, nil
	}
	if len(s.backups) > 1 && slices.ContainsFunc(source.Alarms, func(a ledger.Alarm) bool { return a.Type == "CORRUPT" }) {
		return name + " has a CORRUPT alarm", s.previous(), nil
	}
	for _, j := range jobsOf(s.backups) {
		if j.inNewestSet && !isUsable(j.last) {
			return j.last.unusableMessage() + ", and may be newer than " + name, chosen, nil
		}
	}
	for _, other := range s.backups {
		if isUsable(other) && other.Source.RestorePoint > source.RestorePoint {
			return fmt.Sprintf("%s has a higher revision than the newest one, %s", DisplayName(other.Name), name), other, nil
		}
	}
	previous := s.previous()
	if previous == nil {
		return "", nil, nil
	}
	if before, after := previous.recorded.keys, chosen.recorded.keys; before != nil && after != nil && report.IsSharpDrop(*before, *after) {
		return fmt.Sprintf("the number of keys dropped from %d to %d in the newest one, %s", *before, *after, name), previous, nil
	}
	continues, err := chosen.continues(ctx, w, previous)
	if err != nil || continues {
		return "", nil, err
	}
	return fmt.Sprintf("the newest one, %s, does not continue the history of %s", name, DisplayName(previous.Name)), previous, nil
}

// continues reports whether the backup is a later state of the cluster in an earlier backup, as far as that one has been read.
func (b *Backup) continues(ctx context.Context, w offline.Worker, earlier *Backup) (bool, error) {
	if earlier.db == "" || earlier.Source.RestorePoint <= 1 {
		return true, nil
	}
	return offline.SameCluster(ctx, w, earlier.db, b.db, b.SharesMember(earlier))
}

// isUnverified reports whether the backup command has kept the snapshot without verifying it.
func (b *Backup) isUnverified() bool { return strings.HasSuffix(b.bareName(), "-unverified.db") }

// checkWAL returns an error if the WAL of the data directory b may have writes that the chosen backup lacks.
func (s selection) checkWAL(b *Backup, layout memberfiles.Layout, source recovery.Source) error {
	lost := lostWrites(layout, source, b == s.chosen)
	if lost == "" {
		return nil
	}
	err := fmt.Errorf("%w of %s: %s", ErrWritesInWAL, shell.Path(filepath.Dir(filepath.Dir(s.name(b)))), lost)
	var inputs []string
	if !s.chosen.kind.isDataDirectory() {
		inputs = append(inputs, shell.Path(s.name(s.chosen)))
	}
	for _, other := range s.backups {
		if other.kind.isDataDirectory() && other.SharesMember(s.chosen) {
			inputs = append(inputs, shell.Path(filepath.Dir(filepath.Dir(s.name(other)))))
		}
	}
	database := shell.Path(s.name(s.chosen))
	if s.inArchive {
		inputs = []string{shell.Path(s.location)}
		database = "the archive's file " + DisplayName(s.chosen.Name) + " after you have extracted it"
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

// withCandidates adds the backups that the user can specify to an error, and the command for the one that probably loses least. If better
// is nil, that is the newest usable one that the backup command cannot have rejected.
func (s selection) withCandidates(err error, better *Backup, command string) error {
	isAccepted := func(b *Backup) bool {
		if isUsable(b) && blob.HasBadHash(b.db) { // so far, only the chosen one has been read whole
			b.Problem = recovery.ErrBadHash.Error()
		}
		return isUsable(b) && (!b.isUnverified() || b.recorded.hadNoVerdict)
	}
	if i := slices.IndexFunc(s.backups, isAccepted); better == nil && i >= 0 {
		better = s.backups[i]
	}
	better = cmp.Or(better, s.chosen)
	var lines []string
	for i, b := range s.backups {
		if i < maxCandidates || b == better || b == s.chosen {
			lines = append(lines, "  "+s.describe(b))
		}
	}
	err = fmt.Errorf("%w.\nThe candidates, newest first:\n%s", err, strings.Join(lines, "\n"))
	if s.inArchive {
		return problem.Next(err, "Extract the archive, and specify one of its files, such as %s", DisplayName(better.Name))
	}
	return problem.Next(err, "Specify one of them, for example with `etcd-drill %s %s`. To compare them, run `etcd-drill inspect %s`",
		command, shell.Path(s.name(better)), shell.Path(s.location))
}

func (s selection) describe(b *Backup) string {
	var details []string
	switch {
	case !isUsable(b):
		details = append(details, "cannot be restored")
	case b.Source.RestorePoint > 0:
		details = append(details, fmt.Sprint("revision ", b.Source.RestorePoint))
	}
	if b.isUnverified() {
		details = append(details, "not verified")
	}
	if len(details) == 0 {
		return shell.Path(s.name(b))
	}
	return shell.Path(s.name(b)) + " (" + strings.Join(details, ", ") + ")"
}

// WithAlternatives adds the other backups in the directory to the error about a chosen backup that is corrupt. It accepts the result of a
// failed Receive.
func (r Received) WithAlternatives(err error) error {
	if !r.HasAlternatives() || !recovery.ProvedBad(err) {
		return err
	}
	s := r.selections[0]
	s.chosen.Problem = cmp.Or(s.chosen.Problem, "it is corrupt")
	return s.withCandidates(err, nil, r.command)
}

// HasAlternatives reports whether the backup was chosen from a directory or an archive that has another usable one.
func (r Received) HasAlternatives() bool {
	return len(r.selections) > 0 &&
		slices.ContainsFunc(r.selections[0].backups, func(b *Backup) bool { return b != r.selections[0].chosen && isUsable(b) })
}
