package replay

import (
	"bytes"
	"cmp"
	"context"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/k8s/stored"
)

// Change is one change of one key.
type Change struct {
	// Revision is also the value of --before-revision that undoes the change.
	Revision int64  `json:"revision"`
	Key      string `json:"key"`
	// Kind is "created", "updated" or "deleted". It is "terminating" for a Kubernetes object that has a deletion timestamp.
	Kind string `json:"kind"`
	// Time is the time of the last Kubernetes heartbeat before the change, if there was one.
	Time time.Time `json:"time,omitzero"`
}

// list fills in the changes to the keys with a prefix or, if that is empty, the largest deletions.
func list(ctx context.Context, tx *bolt.Tx, prefix string, result *Result) error {
	if prefix == "" {
		return listDeletions(ctx, tx, result)
	}
	return eachRecord(tx, result.BaseRevision, func(r record) error {
		if renewed := stored.LeaseRenewal(r.key, r.value); renewed.After(result.To) {
			result.To = renewed
			result.From = cmp.Or(result.From, renewed)
		}
		if bytes.HasPrefix(r.key, []byte(prefix)) {
			result.Changes = append(result.Changes, Change{Revision: r.revision, Key: string(r.key), Kind: kindOf(r), Time: result.To})
		}
		return ctx.Err()
	})
}

func kindOf(r record) string {
	_, isObject := stored.ParseKey(string(r.key))
	switch {
	case r.isDeletion:
		return "deleted"
	case r.isCreation:
		return "created"
	case isObject && stored.IsTerminating(r.value):
		return "terminating"
	}
	return "updated"
}
