package replay

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file handles a base that lacks some keys.

// ErrHoles means that the result would lack keys, and that Options.AllowMissingKeys is not set.
var ErrHoles = errors.New("not all keys can be recovered")

// holdBack puts the entries from an index on in doubt, because their effect may depend on a missing key.
func (c *chain) holdBack(index uint64) {
	var committed, tail []link
	for _, l := range c.committed {
		if l.first < index {
			committed = append(committed, link{source: l.source, first: l.first, last: min(l.last, index-1)})
		}
		if l.last >= index {
			tail = append(tail, link{source: l.source, first: max(l.first, index), last: l.last})
		}
	}
	c.committed = committed
	if c.stop == nil {
		c.tail = append(tail, c.tail...)
		c.doubt = "the last entries may depend on a missing key"
	}
}

// refuseHoles returns the error for an attempt that has holes, with the command that accepts them.
func (r *replay) refuseHoles(ctx context.Context, a attempt, result *Result) (err error) {
	from := shell.Path(a.base.name)
	if len(a.zeros.keys) > 0 {
		from += ", in which " + a.zeros.describe()
	}
	reason := problem.Next(fmt.Errorf("%w from %s", ErrHoles, from),
		"Add a backup that the WALs continue or another member's data directory, if you have one")
	remedies := []Remedy{r.remedyFor(a)}
	if r.intact != nil {
		var older []Remedy
		older, err = r.remediesFor(ctx, *r.intact)
		for _, remedy := range older {
			remedies = append(remedies, remedy.onlyIf("you prefer an older state with all keys"))
		}
	}
	return errors.Join(r.withRemedies(reason, result, remedies...), err)
}

// dropPlaceholders removes the records that stood in for missing keys. It schedules a compaction, which etcd carries out when it starts,
// because the history lacks the earlier versions of any lost key.
func (a attempt) dropPlaceholders(tx *bolt.Tx) (err error) {
	if a.base.proof == nil || len(a.base.holes) == 0 {
		return nil
	}
	for _, p := range a.base.proof.Placeholders {
		err = errors.Join(err, tx.Bucket([]byte("key")).Delete(p.Key))
	}
	revision := make([]byte, revisionBytes)
	binary.BigEndian.PutUint64(revision, uint64(a.revision))
	revision[8] = '_'
	return errors.Join(err, tx.Bucket([]byte("meta")).Put([]byte("scheduledCompactRev"), revision))
}

// recordHoles lets later commands on this host report the holes of a snapshot.
func (r *replay) recordHoles(snapshot string, ranges []holes.Range) error {
	file, err := os.Open(snapshot)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	digest := sha256.New()
	if _, err := io.Copy(digest, file); err != nil {
		return err
	}
	return holes.Record(r.StateDir, hex.EncodeToString(digest.Sum(nil)), ranges)
}
