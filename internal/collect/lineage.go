package collect

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// ErrTwoLineages indicates that two different histories exist under the same cluster ID. etcd does not detect this: the members have the
// same IDs, report that they are healthy, and raise no alarm.
var ErrTwoLineages = errors.New("histories have diverged under the same cluster ID")

// Lineage identifies a member's history by its cluster ID, its latest revision and the hash of its data. It distinguishes two histories
// that have the same cluster ID.
type Lineage struct {
	Member    string             `json:"member"`
	Cluster   identity.ClusterID `json:"cluster"`
	Revision  int64              `json:"revision"`
	HashKV    uint32             `json:"hashKV"` // at Revision
	Compacted int64              `json:"compacted"`
}

// LineageOf returns the member's current lineage.
func LineageOf(ctx context.Context, m *harness.Member) (Lineage, error) {
	return lineageAt(ctx, m, math.MaxInt64)
}

// lineageAt returns the member's lineage at the given revision, or at its latest revision if that is lower.
func lineageAt(ctx context.Context, m *harness.Member, revision int64) (Lineage, error) {
	return await.Get(ctx, Request(m, "revision and hash"), func(ctx context.Context) (l Lineage, err error) {
		probe, err := m.Probe(ctx)
		if err != nil {
			return l, err
		}
		defer probe.Close()
		read, err := probe.Read(ctx, harness.Serializable)
		if err != nil {
			return l, err
		}
		l = Lineage{Member: m.Name(), Cluster: read.Cluster, Revision: min(read.Revision, revision)}
		l.HashKV, l.Compacted, err = probe.HashKV(ctx, l.Revision)
		return l, err
	})
}

// Continues returns nil if the member's history is the same as l or extends it. If the member has the same cluster ID but a shorter
// history, or a different hash at l.Revision, the error wraps ErrTwoLineages. Continues returns a different error if the cluster IDs
// differ, or if the member has been compacted since l was read, because the hashes are then not comparable.
func (l Lineage) Continues(ctx context.Context, m *harness.Member) error {
	current, err := lineageAt(ctx, m, l.Revision)
	// A cluster ID mismatch takes precedence over err, because the ID is known even if the hash could not be read.
	switch {
	case current.Cluster != 0 && current.Cluster != l.Cluster:
		return fmt.Errorf("compare histories: %s belongs to cluster %s, but %s belonged to cluster %s",
			m.Name(), current.Cluster, l.Member, l.Cluster)
	case err != nil:
		return err
	case current.Revision < l.Revision:
		return fmt.Errorf("%w %s: %s is at revision %d, but %s had already reached revision %d",
			ErrTwoLineages, l.Cluster, m.Name(), current.Revision, l.Member, l.Revision)
	case current.Compacted != l.Compacted:
		return fmt.Errorf("compare histories: cannot compare hashes because the compaction revisions differ (%s has %d, %s had %d)",
			m.Name(), current.Compacted, l.Member, l.Compacted)
	case current.HashKV != l.HashKV:
		return fmt.Errorf("%w %s: at revision %d, %s has HashKV %d, but %s had %d",
			ErrTwoLineages, l.Cluster, l.Revision, m.Name(), current.HashKV, l.Member, l.HashKV)
	}
	return nil
}
