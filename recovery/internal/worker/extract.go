package worker

import (
	"cmp"
	"errors"
	"io"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// extract implements offline.Extract in the worker process. It opens the backup in place, read-only, and verifies its digest afterward to
// detect concurrent changes.
func extract(task ExtractTask) (_ *recovery.Contents, err error) {
	x := newExtractor(task)
	defer func() { err = errors.Join(err, x.scratch.Close()) }()
	viewErr := scanDatabase(task.Source.Path, x.run)
	// Verify the digest before reporting viewErr, because a modified file would explain that error.
	if err := readSource(&task.Source, io.Discard); err != nil {
		return nil, err
	}
	if viewErr != nil {
		return nil, asSourceError(task.Source.Path, viewErr)
	}
	return &x.contents, nil
}

// extractor reads a database's records in one pass. It uses an external sort, so its memory use does not grow with the database.
type extractor struct {
	task     ExtractTask
	contents recovery.Contents
	digest   func([]byte) string
	scratch  ledgerfile.Spill
	versions *ledger.Sorter[keyVersion] // all records, sorted by key and revision
	census   objectCensus
	leased   *ledger.Sorter[ledger.KeyValue] // the live keys that have a lease, sorted by lease and key
	pages    pageSplitter
	space    spaceMeter
	hash     *kvHash
}

// keyVersion is a record as it is stored in the external sort.
type keyVersion struct {
	ledger.Record
	Provider   string // the API server's encryption provider; empty if the value is not encrypted
	ValueBytes int64
}

func keyVersionCodec() ledger.Codec[keyVersion] {
	record := ledger.RecordCodec()
	return ledger.Codec[keyVersion]{
		Encode: func(e *ledger.Encoder, v, previous *keyVersion) {
			record.Encode(e, &v.Record, &previous.Record)
			e.Text(v.Provider)
			e.Int(v.ValueBytes)
		},
		Decode: func(d *ledger.Decoder, v *keyVersion) {
			record.Decode(d, &v.Record)
			v.Provider = d.Text()
			v.ValueBytes = d.Int()
		},
	}
}

func newExtractor(task ExtractTask) *extractor {
	x := &extractor{
		task:    task,
		digest:  ledger.Digester(task.DigestKey),
		scratch: ledgerfile.Spill{Dir: task.Scratch},
	}
	x.versions = ledger.NewSorterWithCodec(func(a, b keyVersion) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Rev, b.Rev), cmp.Compare(a.Sub, b.Sub))
	}, keyVersionCodec(), x.scratch.File)
	x.leased = ledger.NewSorterWithCodec(func(a, b ledger.KeyValue) int {
		return cmp.Or(cmp.Compare(a.Lease, b.Lease), cmp.Compare(a.Key, b.Key))
	}, ledger.KeyValueCodec(), x.scratch.File)
	x.hash = newKVHash(task, x.scratch.File)
	return x
}

func (x *extractor) run(tx *bolt.Tx) error {
	if err := x.readHistory(tx); err != nil {
		return err
	}
	if err := x.writeKeyspaceAndPages(); err != nil {
		return err
	}
	if err := x.space.finish(tx, &x.contents); err != nil {
		return err
	}
	if x.task.State != "" {
		if err := writeState(tx, x.task, x.leased.Sorted(), &x.contents); err != nil {
			return err
		}
	}
	return x.hash.finish(tx, &x.contents)
}

// readHistory scans all records and writes those above the compaction point to the history file.
func (x *extractor) readHistory(tx *bolt.Tx) error {
	return ledgerfile.Write(x.task.History, func(write func(ledger.Record) error) error {
		return forEachRecord(tx, func(r rawRecord) error {
			if len(r.kv.Key) == 0 && r.rev.Main > x.task.Source.RestorePoint { // the manifest describes the database before this bump
				return nil
			}
			x.hash.scan(r)
			v := x.versionOf(r)
			x.versions.Add(v)
			if v.Rev <= x.task.Source.Compacted {
				return nil
			}
			x.contents.Records++
			return write(v.Record)
		})
	})
}

// versionOf converts a record, replacing its value with a digest. It also passes the record to the census.
func (x *extractor) versionOf(r rawRecord) keyVersion {
	v := keyVersion{Rev: r.rev.Main, Sub: r.rev.Sub, Key: ledger.Key(r.kv.Key), Delete: r.tombstone}
	if r.tombstone {
		return v
	}
	v.Digest = x.digest(r.kv.Value)
	v.Create = r.kv.CreateRevision
	v.Mod = r.kv.ModRevision
	v.Version = r.kv.Version
	v.Lease = r.kv.Lease
	v.ValueBytes = int64(len(r.kv.Value))
	v.Provider = providerOf(r.kv.Value)
	x.census.learn(string(v.Key), r.kv.Value)
	return v
}

// writeKeyspaceAndPages writes the keyspace and, if the task asks for them, the page starts.
func (x *extractor) writeKeyspaceAndPages() error {
	if x.task.PageStarts == "" {
		x.pages.write = func(ledger.KeyValue) error { return nil }
		return x.writeKeyspace()
	}
	return ledgerfile.Write(x.task.PageStarts, func(write func(ledger.KeyValue) error) error {
		x.pages.write = write
		return x.writeKeyspace()
	})
}

// writeKeyspace writes every key whose last record is not a tombstone. All records are at or below the restore point.
func (x *extractor) writeKeyspace() error {
	cursor := ledger.NewCursor(x.versions.Sorted())
	defer cursor.Stop()
	err := ledgerfile.Write(x.task.Keyspace, func(write func(ledger.KeyValue) error) error {
		for cursor.OK {
			v := cursor.Take()
			isLast := !cursor.OK || cursor.Head.Key != v.Key
			x.space.add(v, isLast)
			if !isLast {
				continue
			}
			if err := x.writeLive(v, write); err != nil {
				return err
			}
		}
		return cursor.Err
	})
	x.contents.Kubernetes = x.census.result()
	return err
}

// writeLive writes a key's last record, unless the key was deleted.
func (x *extractor) writeLive(v keyVersion, write func(ledger.KeyValue) error) error {
	if v.Delete {
		return nil
	}
	x.hash.keep(v.Record)
	if v.Key == "" { // a bump's placeholder, which a later bump replaces
		return nil
	}
	if v.Lease != 0 {
		x.leased.Add(ledger.KeyValue{Key: v.Key, Lease: v.Lease})
	}
	if err := x.pages.add(v.Key, v.ValueBytes); err != nil {
		return err
	}
	x.census.count(string(v.Key), v.Provider)
	x.contents.Keys++
	return write(ledger.KeyValue{Key: v.Key, Digest: v.Digest, Create: v.Create, Mod: v.Mod, Version: v.Version, Lease: v.Lease})
}
