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

// extract is the worker's part of offline.Extract. The source is opened read-only in its place. Its digest is compared afterwards, so that
// a source which changed meanwhile is noticed.
func extract(task ExtractTask) (_ *recovery.Contents, err error) {
	x := newExtraction(task)
	defer func() { err = errors.Join(err, x.scratch.Close()) }()
	failed := viewDatabase(task.Source.Path, x.all)
	if err := readSource(&task.Source, io.Discard); err != nil {
		return nil, err
	}
	if failed != nil {
		return nil, blame(task.Source.Path, failed)
	}
	return &x.contents, nil
}

// extraction reads a database in one walk over its records, and sorts outside of memory what must come in another order: its own
// memory does not grow with the database.
type extraction struct {
	task     ExtractTask
	contents recovery.Contents
	digest   func([]byte) string
	scratch  ledgerfile.Spill
	editions *ledger.Sorter[edition] // of every key
	census   objectCensus
	attached map[int64][]ledger.Key // the live keys that carry a lease
	hash     *kvHash
}

// edition is one record on its way through a Sorter.
type edition struct {
	ledger.Record
	Provider string // of the encryption by an API server; empty for none
}

func newExtraction(task ExtractTask) *extraction {
	x := &extraction{
		task: task, digest: ledger.Digester(task.DigestKey), attached: map[int64][]ledger.Key{},
		scratch: ledgerfile.Spill{Dir: task.Scratch},
	}
	x.editions = ledger.NewSorter(func(a, b edition) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Rev, b.Rev), cmp.Compare(a.Sub, b.Sub))
	}, x.scratch.File)
	x.hash = newKVHash(task, x.scratch.File)
	return x
}

func (x *extraction) all(tx *bolt.Tx) error {
	if err := x.readHistory(tx); err != nil {
		return err
	}
	if err := x.writeKeyspace(); err != nil {
		return err
	}
	if x.task.State != "" {
		if err := writeState(tx, x.task, x.attached, &x.contents); err != nil {
			return err
		}
	}
	return x.hash.finish(tx, &x.contents)
}

// readHistory walks over all records and writes those above the compaction point.
func (x *extraction) readHistory(tx *bolt.Tx) error {
	return ledgerfile.Write(x.task.History, func(write func(ledger.Record) error) error {
		return forEachRecord(tx, func(r rawRecord) error {
			x.hash.take(r)
			v := x.editionOf(r)
			x.editions.Add(v)
			if v.Rev <= x.task.Source.Compacted {
				return nil
			}
			x.contents.Records++
			return write(v.Record)
		})
	})
}

// editionOf takes of a record what is needed when its value is out of reach.
func (x *extraction) editionOf(r rawRecord) edition {
	v := edition{Record: ledger.Record{Rev: r.rev.Main, Sub: r.rev.Sub, Key: ledger.Key(r.kv.Key), Delete: r.tombstone}}
	if r.tombstone {
		return v
	}
	v.Digest, v.Create, v.Mod, v.Version, v.Lease = x.digest(r.kv.Value), r.kv.CreateRevision, r.kv.ModRevision, r.kv.Version, r.kv.Lease
	v.Provider = providerOf(r.kv.Value)
	x.census.learn(string(v.Key), r.kv.Value)
	return v
}

// writeKeyspace writes the keys whose last record is no tombstone. No record lies above the restore point.
func (x *extraction) writeKeyspace() error {
	all := ledger.NewCursor(x.editions.Sorted())
	defer all.Stop()
	err := ledgerfile.Write(x.task.Keyspace, func(write func(ledger.KeyValue) error) error {
		for all.OK {
			v := all.Take()
			if all.OK && all.Head.Key == v.Key {
				continue
			}
			if err := x.writeLive(v, write); err != nil {
				return err
			}
		}
		return all.Err
	})
	x.contents.Kubernetes = x.census.result()
	return err
}

// writeLive writes the last record of a key if the key is there.
func (x *extraction) writeLive(v edition, write func(ledger.KeyValue) error) error {
	if v.Delete {
		return nil
	}
	x.hash.keep(v.Record)
	if v.Key == "" { // the placeholder of a bumped revision, which a later one replaces
		return nil
	}
	if v.Lease != 0 {
		x.attached[v.Lease] = append(x.attached[v.Lease], v.Key)
	}
	x.census.count(string(v.Key), v.Provider)
	x.contents.Keys++
	return write(ledger.KeyValue{Key: v.Key, Digest: v.Digest, Create: v.Create, Mod: v.Mod, Version: v.Version, Lease: v.Lease})
}
