package collect

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// This file tells two histories apart that have one cluster ID.

// ErrTwoLineages marks two histories under one cluster ID. etcd itself does not notice them: the IDs and the health of members are the
// same, and no alarm is raised.
var ErrTwoLineages = errors.New("two lineages under one cluster ID")

// Lineage identifies the history of a member: the cluster ID, the last revision, and the hash of all data.
type Lineage struct {
	Member    string             `json:"member"`
	Cluster   identity.ClusterID `json:"cluster"`
	Revision  int64              `json:"revision"`
	HashKV    uint32             `json:"hashKV"` // at Revision
	Compacted int64              `json:"compacted"`
}

// askLineageWithin bounds the questions to one member.
const askLineageWithin = 5 * time.Second

// LineageOf asks the member for its lineage.
func LineageOf(ctx context.Context, m *harness.Member) (Lineage, error) {
	return upTo(ctx, m, math.MaxInt64)
}

// upTo returns the lineage of the member up to this revision, or up to its last one if that is lower.
func upTo(ctx context.Context, m *harness.Member, revision int64) (l Lineage, err error) {
	ctx, cancel := context.WithTimeout(ctx, askLineageWithin)
	defer cancel()
	probe, err := m.Probe(ctx)
	if err != nil {
		return l, err
	}
	defer probe.Close()
	read, err := probe.Read(ctx, harness.Serializable)
	if err == nil {
		l = Lineage{Member: m.Name(), Cluster: read.Cluster, Revision: min(read.Revision, revision)}
		l.HashKV, l.Compacted, err = probe.HashKV(ctx, l.Revision)
	}
	if err != nil {
		return l, fmt.Errorf("read lineage of %s: %w", m.Name(), err)
	}
	return l, nil
}

// Continues returns nil if the member holds the same history as before or a continuation of it. The error wraps ErrTwoLineages if, under
// the same cluster ID, the history is shorter or has another hash at the old revision. After a compaction in between, the hashes cannot be
// compared, which is another error.
func (l Lineage) Continues(ctx context.Context, m *harness.Member) error {
	switch now, err := upTo(ctx, m, l.Revision); {
	case now.Cluster != 0 && now.Cluster != l.Cluster:
		return fmt.Errorf("compare lineages: %s is of cluster %s, %s was of %s", m.Name(), now.Cluster, l.Member, l.Cluster)
	case err != nil:
		return err
	case now.Revision < l.Revision:
		return fmt.Errorf("compare lineages: %w %s: %s is at revision %d, %s was at %d before",
			ErrTwoLineages, l.Cluster, m.Name(), now.Revision, l.Member, l.Revision)
	case now.Compacted != l.Compacted:
		return fmt.Errorf("compare lineages: %s is compacted at %d, %s was at %d, so their hashes cannot be compared",
			m.Name(), now.Compacted, l.Member, l.Compacted)
	case now.HashKV != l.HashKV:
		return fmt.Errorf("compare lineages: %w %s: at revision %d %s has HashKV %d, %s had %d",
			ErrTwoLineages, l.Cluster, l.Revision, m.Name(), now.HashKV, l.Member, l.HashKV)
	}
	return nil
}
