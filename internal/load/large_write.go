package load

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// largeValueBytes is the size of a value that reaches the WAL in several writes, because it exceeds the WAL's buffer of 128 KiB
// (pkg/ioutil/pagewriter.go). Its record also spans many pages of the database.
const largeValueBytes = 300 << 10

// SmallPrefix is the prefix of the keys that PutSmall creates.
const SmallPrefix = "/small/"

// PutLarge writes a large value through the named member's client, and records the write in the ledger. It may be called after StopWriting.
func (l *Load) PutLarge(ctx context.Context, client *clientv3.Client, member string) error {
	p := l.newProber(client, member)
	_, err := p.put(ctx, "/large", strings.Repeat("etcd", largeValueBytes/4), clientv3.NoLease)
	return err
}

// PutSmall is like PutLarge, but creates a new key under SmallPrefix. It first waits for a connection, because a write that was never sent
// needs no ledger entry.
func (l *Load) PutSmall(ctx context.Context, client *clientv3.Client, member string) error {
	if err := waitForReady(ctx, client, probeConnectTimeout); err != nil {
		return fmt.Errorf("connect to %s: %w", member, err)
	}
	p := l.newProber(client, member)
	key := fmt.Sprint(SmallPrefix, p.worker)
	_, err := p.put(ctx, key, key, clientv3.NoLease)
	return err
}
