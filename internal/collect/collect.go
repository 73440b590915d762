// Package collect reads the source of a restore, and every member of the recovered cluster, into the folder of a run.
package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Reader reads into the folder of a run.
type Reader struct {
	Folder    artifacts.Folder
	Scratch   string         // a folder for files that are sorted
	Worker    offline.Worker // reads sources
	DigestKey []byte         // of the digests of values
	// FirstKey is the key of the first write to the recovered cluster, after the revision at which members are read.
	FirstKey string
}

// At is the revision at which members are read, and their compaction point. If the revision was bumped, Source is the revision before the
// bump; else 0.
type At struct {
	Revision, Compacted, Source int64
	keysOnly                    bool // see Compaction
}

// AtStart returns the revisions at which the members of this plan begin.
func AtStart(plan recovery.Plan) At {
	at := At{Revision: plan.Revision(), Compacted: plan.Compacted()}
	if plan.BumpRevision > 0 {
		at.Source = plan.Source.RestorePoint
	}
	return at
}

// gap returns requests that a member must refuse: reads at the last revision of the source and at the last below the bump, and a watch
// from the end of the source.
func (at At) gap() GapSpec {
	asked := GapSpec{Ranges: []int64{at.Source}, Watch: min(at.Source+1, at.Revision-1)}
	if last := at.Revision - 1; last > at.Source {
		asked.Ranges = append(asked.Ranges, last)
	}
	return asked
}

// extent returns as much of the wanted extent as the members have.
func (at At) extent(wanted verify.Extent) verify.Extent {
	if at.keysOnly && wanted == verify.Everything {
		return verify.KeysOnly
	}
	return wanted
}

// readWithin bounds the reading of all members.
const readWithin = 10 * time.Minute

// Members reads every member, and of each as much as extent says.
func (r Reader) Members(
	ctx context.Context, cluster *harness.Cluster, at At, extent func(member int) verify.Extent,
) ([]verify.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	shown := make([]verify.Member, cluster.Size())
	work, workCtx := errgroup.WithContext(ctx)
	for i, m := range cluster.Members() {
		work.Go(func() (err error) {
			if shown[i], err = r.member(workCtx, m, at, at.extent(extent(i))); err != nil {
				err = fmt.Errorf("read %s back: %w", m.Name(), err)
			}
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return shown, err
	}
	return shown, settle(ctx, cluster, shown)
}

// settledWithin bounds the wait for members to be at one revision.
const settledWithin = 5 * time.Second

// settle replaces the revision of each member by a later one at which all members agree. A write in flight or the end of a lease can raise
// the revision between the reading of two members. If the members never agree, the judge sees it.
func settle(ctx context.Context, cluster *harness.Cluster, shown []verify.Member) error {
	_ = await.Until(ctx, await.Condition{Name: "one revision", Interval: 100 * time.Millisecond, Timeout: settledWithin},
		func(ctx context.Context) error {
			for i, m := range cluster.Members() {
				revision, err := m.Revision(ctx)
				if err != nil {
					return err
				}
				shown[i].Revision = revision
			}
			for _, m := range shown {
				if m.Revision != shown[0].Revision {
					return fmt.Errorf("%s is at revision %d, %s at %d", m.Name, m.Revision, shown[0].Name, shown[0].Revision)
				}
			}
			return nil
		}) // the judge sees members that did not agree
	return ctx.Err()
}

// member reads one member into the drill folder. A member that never reached the revision is evidence, not an error.
func (r Reader) member(ctx context.Context, m *harness.Member, at At, extent verify.Extent) (verify.Member, error) {
	shown := verify.Member{Name: m.Name(), Extent: extent, Compacted: at.Compacted}
	client, err := m.DialAny(ctx) // the judge checks the cluster ID
	if err != nil {
		return shown, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	spec := ReadSpec{
		Revision: at.Revision, Compacted: at.Compacted, DigestKey: r.DigestKey, Later: r.FirstKey,
	}
	back, err := r.into(ctx, client, spec, shown)
	shown.ID, shown.ClusterID, shown.Revision = back.MemberID, back.ClusterID, back.Revision
	history, keyspace := r.Folder.Shows(m.Name())
	if errors.Is(err, ErrBehind) {
		return shown, errors.Join(os.RemoveAll(history), os.RemoveAll(keyspace))
	}
	if err == nil && back.Disordered {
		err = sortHistory(history, r.Scratch)
	}
	shown.ReadAt, shown.HashKV, shown.HashFrom = at.Revision, back.HashKV, back.HashFrom
	if err == nil && at.Source > 0 {
		shown.Gap, err = readGap(ctx, client, at.gap())
	}
	return shown, err
}

// into reads as much of a member as its extent says.
func (r Reader) into(
	ctx context.Context, client *clientv3.Client, spec ReadSpec, shown verify.Member,
) (back Readback, err error) {
	history, keyspace := r.Folder.Shows(shown.Name)
	read := func() error {
		back, err = ReadBack(ctx, client, spec)
		return err
	}
	readKeys := func() error {
		return ledgerfile.Write(keyspace, func(pair func(ledger.KeyValue) error) error {
			spec.Keyspace = func(one ledger.KeyValue) error {
				if r.FirstKey != "" && string(one.Key) == r.FirstKey { // a compaction has made it part of what is read
					return nil
				}
				return pair(one)
			}
			return read()
		})
	}
	switch shown.Extent {
	case verify.HashOnly:
		return back, read()
	case verify.KeysOnly:
		return back, readKeys()
	}
	err = ledgerfile.Write(history, func(record func(ledger.Record) error) error {
		spec.History = record
		return readKeys()
	})
	return back, err
}

func readGap(ctx context.Context, client *clientv3.Client, asked GapSpec) (*verify.Gap, error) {
	met, err := ReadGap(ctx, client, asked)
	return &verify.Gap{Asked: asked.Ranges, Answered: met.Answered, WatchFrom: asked.Watch, WatchCompacted: met.WatchCompacted}, err
}

// sortHistory sorts a history by revision and numbers the records of each revision again, so that it can be compared with a sound one.
func sortHistory(path, spillDir string) (err error) {
	scratch := &ledgerfile.Spill{Dir: spillDir}
	defer func() { err = errors.Join(err, scratch.Close()) }()
	sorted, err := ledger.Sort(ledger.ReadRecords(artifacts.Opener(path)),
		func(a, b ledger.Record) int { return cmp.Compare(a.Rev, b.Rev) }, scratch.File)
	if err != nil {
		return err
	}
	again := path + ".sorted"
	err = ledgerfile.Write(again, func(write func(ledger.Record) error) error {
		last := ledger.Record{Sub: -1}
		for record, err := range sorted {
			if err != nil {
				return err
			}
			if record.Sub = 0; record.Rev == last.Rev {
				record.Sub = last.Sub + 1
			}
			last = record
			if err := write(record); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, os.Rename(again, path))
}

// CompactedBy returns the highest compaction revision of the members.
func CompactedBy(ctx context.Context, cluster *harness.Cluster) (compacted int64, err error) {
	for _, m := range cluster.Members() {
		probe, err := m.Probe(ctx)
		if err != nil {
			return 0, err
		}
		_, until, err := probe.HashKV(ctx, 0)
		probe.Close()
		if err != nil {
			return 0, fmt.Errorf("ask %s for its compaction: %w", m.Name(), err)
		}
		compacted = max(compacted, until)
	}
	return compacted, nil
}

// LeastRevision returns the lowest revision of the members. Whichever of them a backup is saved from, it contains that revision.
func LeastRevision(ctx context.Context, cluster *harness.Cluster) (int64, error) {
	least := int64(math.MaxInt64)
	for _, m := range cluster.Members() {
		revision, err := m.Revision(ctx)
		if err != nil {
			return 0, fmt.Errorf("ask %s for its revision: %w", m.Name(), err)
		}
		least = min(least, revision)
	}
	return least, nil
}
