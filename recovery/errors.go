package recovery

import (
	"cmp"
	"errors"
	"io/fs"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// What offline.Check finds wrong with a source. All but ErrUnreadable prove that the source is bad, see ProvedBad.
var (
	// ErrUnreadable means that the file could not be opened or read; nothing is proved about its content.
	ErrUnreadable = errors.New("source is unreadable")
	// ErrEmpty means that the file holds no bytes.
	ErrEmpty = errors.New("source is empty")
	// ErrNoHash means that a SavedSnapshot has no integrity hash: its size modulo 512 is not 32. That is how etcd itself
	// tells (hasChecksum in etcdutl/snapshot/v3_snapshot.go).
	ErrNoHash = errors.New("snapshot carries no integrity hash")
	// ErrBadHash means that the integrity hash of a SavedSnapshot is not that of its content.
	ErrBadHash = errors.New("integrity hash does not match")
	// ErrNotBolt means that neither of the two meta pages of a bbolt file is valid.
	ErrNotBolt = errors.New("not a bbolt database")
	// ErrMisaligned means that the size is not a whole number of pages.
	ErrMisaligned = errors.New("source has the wrong size")
	// ErrTruncated means that the file ends before the last page that its meta page knows of.
	ErrTruncated = errors.New("source is truncated")
	// ErrBadStructure means that the pages, buckets or records do not make sense, up to ending the process that read them.
	ErrBadStructure = errors.New("source is structurally damaged")
)

// ErrNoSpace means that a file system is too small for what is to be made on it.
var ErrNoSpace = errors.New("too little free space")

// ErrSourceChanged means that the file is no longer the one that was checked.
var ErrSourceChanged = errors.New("source changed after it was checked")

// SourceError tells what is wrong with one source.
type SourceError struct {
	Path  string
	Fault error  // one of the sentinels of this package
	Why   string // the observation behind it
	Cause error  // nil, or what lies below: an error of the operating system, a *WorkerError
}

// Error says what was tried, why it failed, and what to do next.
func (e *SourceError) Error() string { return shell.Escape(e.text()) }

func (e *SourceError) text() string {
	if e.Fault == ErrNotBackup { //nolint:errorlint // a fault is one of the sentinels, never wrapped
		if e.Why == "" { // a folder
			return strings.TrimSuffix("no etcd backup in "+e.Path+": "+e.Reason(), ": ")
		}
		return e.Path + " is " + e.Problem()
	}
	return "check source " + e.Path + ": " + e.Problem()
}

// Problem is the error without the path.
func (e *SourceError) Problem() string {
	if e.Fault == ErrNotBackup { //nolint:errorlint // see Error
		return cmp.Or(e.Reason(), "without an etcd backup")
	}
	text := e.Fault.Error()
	if reason := e.Reason(); reason != "" {
		text += ": " + reason
	}
	return text + "; " + e.Next()
}

// Unwrap returns the fault and the cause.
func (e *SourceError) Unwrap() []error { return []error{e.Fault, e.Cause} }

// Reason says why, without the path, the fault and what to do; empty if there is nothing to say beyond the fault.
func (e *SourceError) Reason() string {
	if e.Cause == nil {
		return e.Why
	}
	cause := strings.TrimPrefix(e.Cause.Error(), e.Fault.Error()+": ") // which it may wrap
	if e.Why == "" {
		return cause
	}
	return e.Why + ": " + cause
}

// Next says what to do about it.
func (e *SourceError) Next() string {
	//nolint:errorlint // a fault is one of the sentinels, never wrapped
	switch e.Fault {
	case ErrUnreadable:
		if errors.Is(e.Cause, fs.ErrPermission) {
			return "run etcd-drill as the owner of the file, or with sudo"
		}
		return "check that the file exists, is a regular file and can be read"
	case ErrNoHash:
		return "save again, or treat the file as a db copy if it is one"
	case ErrMisaligned:
		return "copy it again, or use another backup"
	case ErrSourceChanged:
		return "check it again and make a new plan"
	case ErrEndedEarly:
		return "check whether the program before the pipe failed (set -o pipefail), and try again"
	case ErrInUse:
		return "wait until it is complete; to back up a running member, save a snapshot"
	case ErrTooLarge:
		return "allow more with --max-unpacked if you trust it"
	case ErrBadHash:
		return otherBackup + "; if there is none, try etcdutl snapshot restore --skip-hash-check: nothing then proves the values"
	default:
		return otherBackup
	}
}

const otherBackup = "use another backup, which etcd-drill inspect finds, or the db file of another member"

// ProvedBad reports whether the error proves that a source is damaged, as opposed to one that could not be examined.
func ProvedBad(err error) bool {
	for _, fault := range []error{
		ErrEmpty, ErrNoHash, ErrBadHash, ErrNotBolt, ErrMisaligned, ErrTruncated, ErrBadStructure, ErrBadArchive,
	} {
		if errors.Is(err, fault) {
			return true
		}
	}
	return false
}

// FaultNames are the words for the faults of sources, by which workers name them.
func FaultNames() map[string]error {
	return map[string]error{
		"unreadable": ErrUnreadable, "empty": ErrEmpty, "no-hash": ErrNoHash, "bad-hash": ErrBadHash, "not-bolt": ErrNotBolt,
		"misaligned": ErrMisaligned, "truncated": ErrTruncated, "bad-structure": ErrBadStructure,
		"source-changed": ErrSourceChanged, "not-backup": ErrNotBackup,
	}
}

// FaultName is the word for a fault; empty for what is none.
func FaultName(fault error) string {
	for name, known := range FaultNames() {
		if errors.Is(fault, known) {
			return name
		}
	}
	return ""
}

// Why a backup is not taken as it was handed over. Only ErrBadArchive proves that it is bad.
var (
	// ErrNotBackup means that no etcd database was recognised. SourceError.Why completes the sentence "FILE is ...", with what to do; it is
	// empty for a folder without a backup.
	// It proves nothing: the file may be encrypted, for example.
	ErrNotBackup = errors.New("not an etcd backup")
	// ErrBadArchive means that an etcd database is packed in a file that is damaged or too short.
	ErrBadArchive = errors.New("archive is damaged")
	// ErrCopiedAsText is returned by nothing any more.
	//
	// Deprecated: a copy that was changed has a wrong hash, ErrBadHash.
	ErrCopiedAsText = errors.New("damaged because it was copied as text")
	// ErrTooLarge means that a backup unpacks to more than was allowed.
	ErrTooLarge = errors.New("backup is larger than allowed")
	// ErrEndedEarly means that a stream ended before the backup in it did. This proves nothing against the backup: the program before the
	// pipe may have failed.
	ErrEndedEarly = errors.New("input ended early")
	// ErrInUse means that a backup is still being written, or is the database of a running member.
	ErrInUse = errors.New("source is being written to")
)
