package replay

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/dustin/go-humanize/english"
	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// A large value spans pages that have no header, so a database stays valid if one of them is replaced with zeros. The zeros may also be the
// value's real content, which only a WAL or a different database can show.

// zeroedValue is a value in which a whole page is zeros.
type zeroedValue struct {
	revision int64
	digest   [sha256.Size]byte
}

// zeroedValues holds such values by their keys.
type zeroedValues map[string][]zeroedValue

// zeroPages is what the pages of zeros mean for an attempt.
type zeroPages struct {
	// keys lists the keys whose current value has such a page, and that nothing confirms. A salvaged base lacks those values.
	keys []string
	// isCorrupt is set if other evidence shows that the base's file is corrupt.
	isCorrupt bool
}

// findZeroPages examines the values that an attempt has taken from a base without a checksum.
func (r *replay) findZeroPages(ctx context.Context, a attempt) (found zeroPages, err error) {
	b := a.base
	isConfirmed := len(b.holes) == 0 && slices.ContainsFunc(a.testimonies, func(t testimony) bool { return t.difference == "" })
	if b.isEmpty() || b.source.Hashed() || isConfirmed {
		return zeroPages{}, nil
	}
	files := r.pages
	if b.proof == nil {
		file, err := dbpages.Open(b.source.Path)
		if err != nil {
			return zeroPages{}, err
		}
		defer file.Close()
		files = []*dbpages.File{file}
	}
	values := zeroedValues{}
	err = dbpages.Guard(func() error {
		found.isCorrupt = b.proof != nil || b.isForced || files[0].HasLostMeta()
		for _, file := range files {
			values.addFrom(file)
		}
		return nil
	})
	for _, s := range r.sources {
		if err == nil && len(values) > 0 {
			err = s.Read(s.First(), s.Last().Index, func(e wal.Entry) error {
				values.dropLogged(e)
				return context.Cause(ctx)
			})
		}
	}
	if err != nil || len(values) == 0 {
		return zeroPages{}, err
	}
	err = useDatabase(a.database, false, func(tx *bolt.Tx) (err error) {
		found.keys, err = values.currentIn(tx, b.holes)
		return err
	})
	return found, err
}

// addFrom adds the values in a file's pages, whether they are in use or free.
func (z zeroedValues) addFrom(file *dbpages.File) {
	for leaf := range file.Leaves() {
		for r := range file.Records(leaf.Page) {
			if r.HasZeroPage && r.IsPut() {
				z[string(r.Key)] = append(z[string(r.Key)], zeroedValue{revision: r.Main, digest: sha256.Sum256(r.Value)})
			}
		}
	}
}

// dropLogged removes the values that an entry puts.
func (z zeroedValues) dropLogged(e wal.Entry) {
	if e.Kind() != wal.KeyRequest {
		return
	}
	request := e.Request()
	puts := []*pb.PutRequest{request.GetPut()}
	for _, op := range operationsIn(request.GetTxn()) {
		puts = append(puts, op.GetRequestPut())
	}
	for _, put := range puts {
		if key := string(put.GetKey()); len(z[key]) > 0 {
			digest := sha256.Sum256(put.GetValue())
			z[key] = slices.DeleteFunc(z[key], func(v zeroedValue) bool { return v.digest == digest })
		}
	}
}

// currentIn returns the keys that end up with one of the values in a database, or would if its revision were not lost.
func (z zeroedValues) currentIn(tx *bolt.Tx, lost []holes.Range) ([]string, error) {
	last := map[string]zeroedValue{}
	err := eachRecord(tx, 0, func(r record) error {
		if len(z[string(r.key)]) > 0 {
			last[string(r.key)] = zeroedValue{revision: r.revision, digest: sha256.Sum256(r.value)}
		}
		return nil
	})
	return slices.DeleteFunc(slices.Sorted(maps.Keys(z)), func(key string) bool {
		return !slices.ContainsFunc(z[key], func(v zeroedValue) bool {
			isLost := slices.ContainsFunc(lost, func(h holes.Range) bool { return h.From <= v.revision && v.revision <= h.To })
			return v.digest == last[key].digest || isLost && v.revision >= last[key].revision
		})
	}), err
}

// describe names the keys. It requires at least one.
func (z zeroPages) describe() string {
	const maxNames = 20
	var names []string
	for _, key := range z.keys[:min(len(z.keys), maxNames)] {
		names = append(names, shell.Escape(shell.Quote(key)))
	}
	if more := len(z.keys) - len(names); more > 0 {
		names = append(names, english.Plural(more, "more key", "")+" (see -w json)")
	}
	return fmt.Sprintf("the %s of %s %s a whole page of zeros that no WAL confirms", english.PluralWord(len(z.keys), "value", ""),
		english.WordSeries(names, "and"), english.PluralWord(len(z.keys), "contains", "contain"))
}
