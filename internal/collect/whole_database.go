package collect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// candidate is the database of a member that is down.
type candidate struct {
	offline.Digested
	member *harness.Member
}

// WholeDatabase returns the member whose database is to be restored, and those whose databases are damaged. It looks at the databases
// alone, because people do not know which disks are damaged. If whole databases have different values, it returns a *DifferentError:
// nothing shows which value is right.
func (r Reader) WholeDatabase(ctx context.Context, cluster *harness.Cluster) (best *harness.Member, damaged []string, err error) {
	dir := filepath.Join(r.Scratch, "databases")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, nil, fmt.Errorf("compare databases: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	var sound []candidate
	for _, m := range cluster.Members() {
		path := filepath.Join(dir, m.Name())
		if err := fetch.Copy(ctx, m.Disk(), path); err != nil {
			return nil, nil, fmt.Errorf("compare databases: %w", err)
		}
		one := candidate{member: m, Digested: offline.Digested{Digests: path + ".digests"}}
		one.Source, err = offline.Check(ctx, r.Worker, recovery.DBCopy, path, offline.WithDigests(one.Digests))
		switch {
		case recovery.ProvedBad(err):
			damaged = append(damaged, m.Name())
		case err != nil:
			return nil, nil, err
		default:
			sound = append(sound, one)
		}
	}
	if len(sound) == 0 {
		return nil, nil, errors.New("restore from a database: all are damaged; use --recovery snapshot-before")
	}
	slices.SortStableFunc(sound, func(a, b candidate) int { return recovery.Better(a.Source, b.Source) })
	for _, other := range sound[1:] {
		common, err := offline.Compare(sound[0].Digested, other.Digested)
		if err == nil && !common.OneHistory() {
			err = &DifferentError{sound[0].member.Name(), other.member.Name()}
		}
		if err != nil {
			return nil, nil, err
		}
	}
	return sound[0].member, damaged, nil
}

// DifferentError names two members whose databases have different values.
type DifferentError [2]string

// Error implements error.
func (e *DifferentError) Error() string {
	return fmt.Sprintf("no database is recommended: those of %s and %s have different values, and no checksum tells which one is right; "+
		"restore a snapshot", e[0], e[1])
}

