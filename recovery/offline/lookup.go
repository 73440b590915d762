package offline

import (
	"cmp"
	"context"
	"crypto/sha256"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery/internal/worker"
)

// Put identifies one write to a key.
type Put struct {
	Revision int64
	Key      []byte
	Digest   [sha256.Size]byte // SHA-256 of the value
}

// Contains reports whether the database at path has a record for every put. The database is read in place.
func Contains(ctx context.Context, w Worker, path string, puts []Put) (bool, error) {
	task := worker.LookupTask{Path: path}
	for _, put := range puts {
		task.Puts = append(task.Puts, worker.Put(put))
	}
	resp, err := w.run(ctx, "search "+path, worker.Request{Lookup: &task})
	return resp.Found.Puts == len(puts), cmp.Or(err, resp.Failure.Err())
}

// ClientURLs returns the client URLs that the members in the database at path advertised. The database is read in place.
func ClientURLs(ctx context.Context, w Worker, path string) (map[identity.MemberID][]string, error) {
	resp, err := w.run(ctx, "read members from "+path, worker.Request{Lookup: &worker.LookupTask{Path: path}})
	return resp.Found.ClientURLs, cmp.Or(err, resp.Failure.Err())
}

// Readdress replaces the members' peer URLs in a database, or in a Raft snapshot whose name ends with .snap, and returns the old ones. It
// changes the file in place.
func Readdress(ctx context.Context, w Worker, path string, urls map[identity.MemberID]string) (map[identity.MemberID][]string, error) {
	resp, err := w.run(ctx, "replace the peer URLs in "+path, worker.Request{Readdress: &worker.ReaddressTask{Path: path, URLs: urls}})
	return resp.Replaced, cmp.Or(err, resp.Failure.Err())
}
