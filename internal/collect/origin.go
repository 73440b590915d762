package collect

import (
	"context"
	"errors"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Origin finds the revision of the old cluster that the members in the evidence were restored to, and sets Evidence.Origin, whose Least the
// caller has set. known is a later snapshot of the old cluster. If the members do not have the revisions of the old cluster, because they
// were bumped or given anew, it sets Evidence.Source to what the old cluster had; otherwise the ledger says what each revision must hold.
func (r Reader) Origin(ctx context.Context, known recovery.Source, evidence *verify.Evidence, bumped bool) (err error) {
	dir, err := os.MkdirTemp(r.Scratch, "known-")
	if err != nil {
		return err
	}
	old, scratch := artifacts.Folder(dir), &ledgerfile.Spill{Dir: dir}
	defer func() { err = errors.Join(err, scratch.Close(), os.RemoveAll(dir)) }()
	history, keyspace := old.Shows(artifacts.SourceName)
	_, err = offline.Extract(ctx, r.Worker, known, offline.Extraction{DigestKey: r.DigestKey, History: history, Keyspace: keyspace})
	if err != nil {
		return err
	}
	origin, given := evidence.Origin, *evidence.Origin
	for _, m := range evidence.Restored {
		if m.ReadAt == 0 {
			continue // it never reached the revision
		}
		shown := verify.Shown{Keyspace: r.Folder.Keyspace(m.Name)}
		if m.Extent == verify.Everything {
			shown.History = r.Folder.History(m.Name)
		}
		if *origin, err = verify.FindOrigin(old.History(artifacts.SourceName), shown, scratch.File); err != nil {
			return err
		}
		break
	}
	if origin.Least, origin.Auth = given.Least, given.Auth; !bumped && !origin.Renumbered {
		return nil
	}
	evidence.Source = &verify.Source{Kind: string(known.Kind), RestorePoint: origin.Revision, Compacted: known.Compacted}
	if !origin.Renumbered {
		evidence.Source.BumpedTo = evidence.Canary.Revision - 1 // the last that the restore can own
	}
	return r.keepOrigin(old.History(artifacts.SourceName), origin.Revision, scratch)
}

// keepOrigin stores the history of the old cluster up to the revision, and its keys there, in place of a backup.
func (r Reader) keepOrigin(history ledger.Stream[ledger.Record], revision int64, scratch *ledgerfile.Spill) error {
	toHistory, toKeyspace := r.Folder.Shows(artifacts.SourceName)
	if err := writeWhile(toHistory, history, func(record ledger.Record) bool { return record.Rev <= revision }); err != nil {
		return err
	}
	keys, err := verify.KeyspaceAt(history, revision, scratch.File)
	if err != nil {
		return err
	}
	return writeWhile(toKeyspace, keys, func(ledger.KeyValue) bool { return true })
}

// writeWhile writes a stream to a file, up to the first line that is not wanted.
func writeWhile[T ledger.Record | ledger.KeyValue](path string, lines ledger.Stream[T], wanted func(T) bool) error {
	return ledgerfile.Write(path, func(write func(T) error) error {
		for line, err := range lines {
			if err != nil || !wanted(line) {
				return err
			}
			if err := write(line); err != nil {
				return err
			}
		}
		return nil
	})
}
