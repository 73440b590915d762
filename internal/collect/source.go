package collect

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Source reads the source offline, and completes its description.
func (r Reader) Source(ctx context.Context, src recovery.Source, into *verify.Source) (recovery.Contents, error) {
	history, keyspace := r.Folder.Shows(artifacts.SourceName)
	contents, err := offline.Extract(ctx, r.Worker, src, offline.Extraction{
		DigestKey: r.DigestKey, History: history, Keyspace: keyspace, BumpedTo: into.BumpedTo,
		Leases: r.Folder.LeasesOf(artifacts.SourceName), State: r.Folder.State(artifacts.SourceName),
	})
	if err != nil {
		return contents, err
	}
	into.HashKV, into.HashFrom = contents.HashKV, contents.CompactRevision
	into.State = &ledger.State{}
	return contents, artifacts.ReadJSON(r.Folder.State(artifacts.SourceName), into.State)
}

// Base reads what the cluster holds at its present revision, and compacts it there. etcd 3.4 has no HashKV of a compacted revision.
func (r Reader) Base(ctx context.Context, m *harness.Member) (*verify.Base, error) {
	client, err := m.Dial(ctx, harness.Patient)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	base := &verify.Base{At: time.Now()}
	// The leases come first: one that ends meanwhile explains why its keys go.
	err = ledgerfile.Write(r.Folder.LeasesOf(artifacts.BaseName), func(lease func(ledger.Lease) error) error {
		_, err := ReadState(ctx, client, lease)
		return err
	})
	if err != nil {
		return nil, err
	}
	newest, err := client.Get(ctx, "\x00")
	if err != nil {
		return nil, err
	}
	base.Revision = newest.Header.Revision
	spec := ReadSpec{Revision: base.Revision, DigestKey: r.DigestKey}
	if _, err := r.into(ctx, client, spec, verify.Member{Name: artifacts.BaseName, Extent: verify.KeysOnly}); err != nil {
		return nil, err
	}
	if _, err := client.Compact(ctx, base.Revision, clientv3.WithCompactPhysical()); err != nil {
		return nil, fmt.Errorf("compact revision %d: %w", base.Revision, err)
	}
	return base, nil
}
