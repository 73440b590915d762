package harness

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
)

// Consistency says which guarantee a read asks for.
type Consistency bool

const (
	// Linearizable reads need a quorum.
	Linearizable Consistency = true
	// Serializable reads are answered by the member alone, from what it has applied.
	Serializable Consistency = false
)

// Probe asks one member how it is. It never touches the keyspace and never repeats a request.
type Probe struct {
	client *clientv3.Client
}

// Reading is what a member answered.
type Reading struct {
	Cluster  identity.ClusterID
	Member   identity.MemberID
	Revision int64
}

// Health is what a member says about its raft group.
type Health struct {
	Leader  identity.MemberID // 0 for none
	Member  identity.MemberID
	Cluster identity.ClusterID
	Applied uint64 // index of the last entry of the raft log that the member has applied
	Version string // of etcd
}

// Probe returns a probe of the running member, bound to its present start. The caller closes it.
func (m *Member) Probe(ctx context.Context) (*Probe, error) {
	client, err := m.Dial(ctx)
	if err != nil {
		return nil, err
	}
	return &Probe{client: client}, nil
}

// Health asks the running member once for its health.
func (m *Member) Health(ctx context.Context) (Health, error) {
	probe, err := m.Probe(ctx)
	if err != nil {
		return Health{}, err
	}
	defer probe.Close()
	return probe.Health(ctx)
}

// Revision returns the revision that the running member has applied. It answers without a quorum, within 5 s or not at all.
func (m *Member) Revision(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	probe, err := m.Probe(ctx)
	if err != nil {
		return 0, err
	}
	defer probe.Close()
	read, err := probe.Read(ctx, Serializable)
	return read.Revision, err
}

// Close ends the probe's connection; a nil probe is no error.
func (p *Probe) Close() {
	if p != nil {
		p.client.Close() //nolint:errcheck // a probe holds nothing that closing could lose
	}
}

// Client returns the connection for requests that a probe does not know.
func (p *Probe) Client() *clientv3.Client { return p.client }

// Read asks for a key that need not exist and returns what the answer's header says.
func (p *Probe) Read(ctx context.Context, c Consistency) (Reading, error) {
	opts := []clientv3.OpOption{clientv3.WithCountOnly()}
	if c == Serializable {
		opts = append(opts, clientv3.WithSerializable())
	}
	resp, err := p.client.Get(ctx, "etcd-drill-probe", opts...)
	if err != nil {
		return Reading{}, fmt.Errorf("read: %w", err)
	}
	return Reading{
		Cluster:  identity.ClusterID(resp.Header.ClusterId),
		Member:   identity.MemberID(resp.Header.MemberId),
		Revision: resp.Header.Revision,
	}, nil
}

// Health asks for the member's status. It is answered without a quorum.
func (p *Probe) Health(ctx context.Context) (Health, error) {
	status, err := memberstatus.Read(ctx, p.client, p.client.Endpoints()[0])
	if err != nil {
		return Health{}, fmt.Errorf("read status: %w", err)
	}
	return Health{
		Leader:  status.Leader,
		Member:  status.Member,
		Cluster: status.Cluster,
		Applied: status.Applied,
		Version: status.Version,
	}, nil
}

// HashKV asks for the hash of the key-value history at this revision, with the compaction point that it was computed
// above. A learner refuses.
func (p *Probe) HashKV(ctx context.Context, revision int64) (hash uint32, compacted int64, err error) {
	resp, err := p.client.HashKV(ctx, p.client.Endpoints()[0], revision)
	if err != nil {
		return 0, 0, fmt.Errorf("read HashKV at revision %d: %w", revision, err)
	}
	return resp.Hash, resp.CompactRevision, nil
}
