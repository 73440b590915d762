package worker

import (
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Request is the message that a parent sends to a worker's standard input. Exactly one task is set.
type Request struct {
	Check   *CheckTask
	Extract *ExtractTask
	Peek    *PeekTask
}

// CheckTask asks for the manifest of a source, of which Kind, Path and HashSkipped are set.
type CheckTask struct {
	Source recovery.Source
	// Copy is a new file for the private copy of the worker, in a folder that the parent removes whatever becomes of the worker.
	Copy string
	// Digests is a new file for the RecordDigest of every record; empty for none.
	Digests string
	// Canary is a key whose value is the time; empty for none.
	Canary string
}

// RevisionBytes is the length of a revision in the keys of etcd's "key" bucket: two big-endian numbers and a separator
// (server/storage/mvcc/revision.go).
const RevisionBytes = 8 + 1 + 8

// RecordDigest is the revision of a record and the SHA-256 of the whole record.
type RecordDigest [RevisionBytes + sha256.Size]byte

// ExtractTask asks for what a source holds. No copy is made.
type ExtractTask struct {
	Source  recovery.Source
	Scratch string // a folder that the parent removes
	Extraction
}

// Extraction has the fields of offline.Extraction.
type Extraction struct {
	DigestKey                        []byte
	History, Keyspace, Leases, State string
	BumpedTo                         int64
}

// Response is the message that a worker writes to its standard output before it exits. A worker that crashes writes none.
type Response struct {
	Source   *recovery.Source
	Contents *recovery.Contents
	Peeked   []recovery.Source
	// Forked answers for the two databases of a PeekTask.
	Forked bool
	// MissingKeys answers for them if the task asks for Keys.
	MissingKeys int64
	Failure     *Failure
}

// Failure is an error on its way from the worker to the parent.
type Failure struct {
	Path  string
	Fault string // a name of recovery.FaultNames; empty for every other error
	Why   string
	// NoSpace is set if a file system was full.
	NoSpace bool
}

func failureOf(err error) *Failure {
	if err == nil {
		return nil
	}
	var bad *recovery.SourceError
	if errors.As(err, &bad) {
		return &Failure{Path: bad.Path, Fault: recovery.FaultName(bad.Fault), Why: bad.Reason()}
	}
	return &Failure{Why: err.Error(), NoSpace: errors.Is(err, syscall.ENOSPC)}
}

// Err returns the error in the parent.
func (f *Failure) Err() error {
	if f == nil {
		return nil
	}
	if fault, known := recovery.FaultNames()[f.Fault]; known {
		return &recovery.SourceError{Path: f.Path, Fault: fault, Why: f.Why}
	}
	if f.NoSpace {
		return fmt.Errorf("%w: %s; free some, and try again", recovery.ErrNoSpace, f.Why)
	}
	return exitcause.ExplainLimit(errors.New(f.Why))
}

// ErrTooLong means that a message is longer than any should be.
var ErrTooLong = errors.New("message is too long")

// maxMessageBytes bounds both messages. A request holds a handful of paths; an answer may name 2000 resources, and all members that a
// cluster ever had.
const maxMessageBytes = 16 << 20

// Encode writes a Request or a Response. The format is gob, because JSON would replace the bytes of a path that are not valid UTF-8.
func Encode(out io.Writer, message any) error { return gob.NewEncoder(out).Encode(message) }

// Decode reads a Request or a Response. The error wraps ErrTooLong if the message exceeds maxMessageBytes.
func Decode(in io.Reader, message any) error {
	limited := &io.LimitedReader{R: in, N: maxMessageBytes}
	err := gob.NewDecoder(limited).Decode(message)
	if err != nil && limited.N == 0 {
		return fmt.Errorf("%w: it has more than %d MiB", ErrTooLong, maxMessageBytes>>20)
	}
	return err
}
