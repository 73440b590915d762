package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

const (
	// divergenceTimeout limits the reads of DescribeDivergence.
	divergenceTimeout = 20 * time.Second
	// shownDifferences is the number of events per member, and of keys, that DescribeDivergence lists.
	shownDifferences = 5
	// divergencePageKeys is the number of keys per range request.
	divergencePageKeys = 1000
)

// DescribeDivergence reads the history and the keys of every member, and describes the first events and keys that differ. Values appear as
// digests. A member that cannot be read is listed with the reason. No workload may be running.
func DescribeDivergence(ctx context.Context, cluster *harness.Cluster, digestKey []byte) string {
	ctx, cancel := context.WithTimeout(ctx, divergenceTimeout)
	defer cancel()
	views := make([]memberView, cluster.Size())
	var wg sync.WaitGroup
	for i, m := range cluster.Members() {
		wg.Go(func() {
			views[i] = memberView{name: m.Name(), keys: map[ledger.Key]ledger.Record{}}
			views[i].err = views[i].read(ctx, m, ledger.Digester(digestKey))
		})
	}
	wg.Wait()
	return describeViews(views)
}

// memberView is the data that one member serves without asking the others.
type memberView struct {
	name      string
	revision  int64
	compacted int64
	events    []ledger.Record // after the compaction, in the member's order
	keys      map[ledger.Key]ledger.Record
	err       error
}

func (v *memberView) read(ctx context.Context, m *harness.Member, digest func([]byte) string) error {
	ctx, cancel := untilExit(ctx, m)
	defer cancel()
	client, err := Dial(ctx, m)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return client.Get(ctx, from,
			clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(v.revision), clientv3.WithLimit(divergencePageKeys))
	}
	for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
		if err != nil {
			return fmt.Errorf("read keys: %w", err)
		}
		v.revision = cmp.Or(v.revision, page.Header.GetRevision())
		for _, kv := range page.Kvs {
			v.keys[ledger.Key(kv.Key)] = ledger.RecordOf(kv, false, digest)
		}
	}
	return v.readEvents(ctx, client, digest)
}

// readEvents reads the events up to the member's revision. A watch that starts too early reveals the compaction revision.
func (v *memberView) readEvents(ctx context.Context, client *clientv3.Client, digest func([]byte) string) error {
	if v.revision <= max(v.compacted, 1) { // revision 1 has no event
		return nil
	}
	for resp := range client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(v.compacted+1), clientv3.WithFragment()) {
		if resp.CompactRevision > v.compacted {
			v.compacted = resp.CompactRevision
			v.events = nil
			return v.readEvents(ctx, client, digest)
		}
		if err := resp.Err(); err != nil {
			return fmt.Errorf("read events: %w", err)
		}
		for _, event := range resp.Events {
			v.events = append(v.events, ledger.RecordOf(event.Kv, event.Type == mvccpb.DELETE, digest))
		}
		if n := len(v.events); n > 0 && v.events[n-1].Rev >= v.revision {
			return nil
		}
	}
	return fmt.Errorf("read events: %w", errors.Join(errWatchClosed, context.Cause(ctx)))
}

// describeViews lists the members and the differences among those that were read.
func describeViews(views []memberView) string {
	var lines []string
	for _, v := range views {
		if v.err != nil {
			lines = append(lines, fmt.Sprintf("%s could not be read: %v", v.name, v.err))
			continue
		}
		lines = append(lines, fmt.Sprintf("%s: revision %d, compaction revision %d, key count %d", v.name, v.revision, v.compacted, len(v.keys)))
	}
	views = slices.DeleteFunc(slices.Clone(views), func(v memberView) bool { return v.err != nil })
	if len(views) > 1 {
		lines = slices.Concat(lines, []string{""}, differingEvents(views), []string{""}, differingKeys(views))
	}
	return strings.Join(lines, "\n") + "\n"
}

// differingEvents lists each member's events from the first one that is not the same on all members.
func differingEvents(views []memberView) []string {
	compacted := slices.MaxFunc(views, func(a, b memberView) int { return cmp.Compare(a.compacted, b.compacted) }).compacted
	histories := make([][]ledger.Record, len(views))
	for i, v := range views {
		histories[i] = slices.DeleteFunc(slices.Clone(v.events), func(r ledger.Record) bool { return r.Rev <= compacted })
	}
	same := 0
	for !slices.ContainsFunc(histories, func(h []ledger.Record) bool { return same == len(h) || h[same] != histories[0][same] }) {
		same++
	}
	if !slices.ContainsFunc(histories, func(h []ledger.Record) bool { return len(h) > same }) {
		return []string{fmt.Sprintf("The members have the same events after revision %d.", compacted)}
	}
	lines := []string{fmt.Sprintf("The first events after revision %d that differ:", compacted)}
	for i, history := range histories {
		lines = append(lines, views[i].name+":")
		if len(history) == same {
			lines = append(lines, "  no further events")
		}
		for _, r := range history[same:min(len(history), same+shownDifferences)] {
			if r.Delete {
				lines = append(lines, fmt.Sprintf("  revision %d: delete %q", r.Rev, r.Key))
			} else {
				lines = append(lines, fmt.Sprintf("  revision %d: put %q, %s", r.Rev, r.Key, describeValue(r)))
			}
		}
	}
	return lines
}

// differingKeys lists the keys that are not the same on all members. It ignores their revisions, because one additional revision on a
// member shifts all later ones.
func differingKeys(views []memberView) []string {
	describe := func(v memberView, key ledger.Key) string {
		if r, exists := v.keys[key]; exists {
			return describeValue(r)
		}
		return "does not exist"
	}
	all := map[ledger.Key]ledger.Record{}
	for _, v := range views {
		maps.Copy(all, v.keys)
	}
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key ledger.Key) bool {
		return !slices.ContainsFunc(views[1:], func(v memberView) bool { return describe(v, key) != describe(views[0], key) })
	})
	if len(keys) == 0 {
		return []string{
			"The members have the same keys, and each key has the same value, version and lease ID.",
			"This comparison does not include the leases themselves, users, roles or alarms.",
		}
	}
	shown := keys[:min(len(keys), shownDifferences)]
	lines := []string{fmt.Sprintf("Keys that differ (%d of %d):", len(shown), len(keys))}
	for _, key := range shown {
		lines = append(lines, fmt.Sprintf("%q:", key))
		for _, v := range views {
			lines = append(lines, "  "+v.name+": "+describe(v, key))
		}
	}
	return lines
}

func describeValue(r ledger.Record) string {
	return fmt.Sprintf("version %d, lease %x, value digest %s", r.Version, r.Lease, r.Digest)
}
