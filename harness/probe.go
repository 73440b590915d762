package harness

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/memberstatus"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Consistency is the guarantee that a read requests.
type Consistency bool

const (
	// Linearizable reads need quorum.
	Linearizable Consistency = true
	// Serializable reads are served from the member's local state.
	Serializable Consistency = false
)

// Probe is a connection for checking the state of one member. Its methods never write to the keyspace and never retry a request.
type Probe struct {
	client *clientv3.Client
}

// Reading holds the response header of a read.
type Reading struct {
	Cluster  identity.ClusterID
	Member   identity.MemberID
	Revision int64
}

// Health is a member's view of its Raft group.
type Health struct {
	Leader  identity.MemberID // 0 if the member has no leader
	Member  identity.MemberID
	Cluster identity.ClusterID
	Applied uint64 // index of the last applied Raft entry
	Version string // etcd version
}

// Probe connects to the running member. The probe is valid until the member restarts, and the caller must close it.
func (m *Member) Probe(ctx context.Context) (*Probe, error) {
	client, err := m.Dial(ctx)
	if err != nil {
		return nil, err
	}
	return &Probe{client: client}, nil
}

// Health sends one status request to the running member.
func (m *Member) Health(ctx context.Context) (Health, error) {
	probe, err := m.Probe(ctx)
	if err != nil {
		return Health{}, err
	}
	defer probe.Close()
	return probe.Health(ctx)
}

// Revision returns the revision that the running member has applied. It does not need quorum, but waits while the member syncs its
// database. It repeats a request that timed out, for two minutes, or longer if the member makes progress.
func (m *Member) Revision(ctx context.Context) (int64, error) {
	probe, err := m.Probe(ctx)
	if err != nil {
		return 0, err
	}
	defer probe.Close()
	request := await.Request{Name: "the revision of " + m.Name(), Progress: m.appliedIndex, RetryIf: transient.Is}
	read, err := await.Get(ctx, request, func(ctx context.Context) (Reading, error) { return probe.Read(ctx, Serializable) })
	return read.Revision, err
}

// appliedIndex measures the member's progress for an await.Request.
func (m *Member) appliedIndex(ctx context.Context) (uint64, error) {
	health, err := m.Health(ctx)
	return health.Applied, err
}

// Close closes the connection. It does nothing if p is nil.
func (p *Probe) Close() {
	if p != nil {
		p.client.Close() //nolint:errcheck // there is no buffered data to lose
	}
}

// Client returns the underlying client, for requests that Probe has no method for.
func (p *Probe) Client() *clientv3.Client { return p.client }

// Read reads a key that need not exist and returns the response header.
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

// Health requests the member's status. It does not need quorum.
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

// HashKV returns the hash of the key-value history up to revision, and the compaction revision at which that history starts. Learners
// reject the request.
func (p *Probe) HashKV(ctx context.Context, revision int64) (hash uint32, compacted int64, err error) {
	resp, err := p.client.HashKV(ctx, p.client.Endpoints()[0], revision)
	if err != nil {
		return 0, 0, fmt.Errorf("call HashKV at revision %d: %w", revision, err)
	}
	return resp.Hash, resp.CompactRevision, nil
}
