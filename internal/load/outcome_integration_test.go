//go:build integration

package load

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestRefusedWritesHaveNoEffect triggers the refusals that a client can cause on a real etcd server.
func TestRefusedWritesHaveNoEffect(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	before := m.Revision(t)
	put := clientv3.OpPut("k", "v")
	withMissingLease := clientv3.WithLease(99) // never granted
	leasedPut := clientv3.OpPut("l", "v", withMissingLease)
	oversized := string(make([]byte, 1600<<10)) // etcd's --max-request-bytes is 1536 KiB
	many := make([]clientv3.Op, 129)            // etcd's --max-txn-ops is 128
	for i := range many {
		many[i] = clientv3.OpPut(fmt.Sprint(i), "v")
	}
	for name, call := range map[string]func() error{
		"empty key":       func() error { _, err := client.Put(ctx, "", "v"); return err },
		"duplicate key":   func() error { _, err := client.Txn(ctx).Then(put, put).Commit(); return err },
		"too many ops":    func() error { _, err := client.Txn(ctx).Then(many...).Commit(); return err },
		"too large":       func() error { _, err := client.Put(ctx, "k", oversized); return err },
		"lease not found": func() error { _, err := client.Put(ctx, "k", "v", withMissingLease); return err },
		"TTL too large":   func() error { _, err := client.Grant(ctx, 10_000_000_000); return err },
		"lease in txn":    func() error { _, err := client.Txn(ctx).Then(put, leasedPut).Commit(); return err },
		"key not found":   func() error { _, err := client.Put(ctx, "k", "", clientv3.WithIgnoreValue()); return err },
	} {
		err := call()
		if err == nil || classify(err) != ledger.Refused {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
	if after := m.Revision(t); after != before {
		t.Errorf("refused writes moved the store from revision %d to %d", before, after)
	}
}

func TestDuplicateLeaseIDIsRefused(t *testing.T) {
	ctx := t.Context()
	client := loadtest.StartMember(t).Dial(t)
	grant := operation{kind: ledger.OpGrant, lease: 4711, ttl: 60}
	_, err := grant.send(ctx, client, nil)
	check(t, err)
	if _, err = grant.send(ctx, client, nil); err == nil || classify(err) != ledger.Refused {
		t.Errorf("second grant: got %v, want a refusal", err)
	}
}
