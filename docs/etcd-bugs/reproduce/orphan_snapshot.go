package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// orphanSnapshot checks that a member keeps its acknowledged writes after --force-new-cluster, if it had crashed while it received a Raft
// snapshot.
func orphanSnapshot(ctx context.Context, c *cluster) (string, error) {
	leader, survivor, err := c.start(ctx, 3, "--snapshot-catchup-entries=10") // with the default, the follower must miss 5000 more writes
	if err != nil {
		return "", err
	}
	survivor.kill()
	for range 200 {
		if _, err := leader.Put(ctx, "old", "value"); err != nil {
			return "", err
		}
	}
	if err := c.run(ctx, survivor); err != nil {
		return "", err
	}
	snapshotIndex, err := killAfterSnapshotRecord(ctx, survivor)
	if err != nil {
		return "", err
	}
	for _, m := range c.members {
		m.kill()
	}

	if err := c.run(ctx, survivor, "--force-new-cluster"); err != nil {
		return "", err
	}
	acknowledged, err := writeUntil(ctx, survivor, snapshotIndex)
	survivor.kill()
	if err != nil || acknowledged == 0 { // without writes, the first kill came too late, and the survivor has the snapshot
		return "", err
	}
	if err := c.run(ctx, survivor, "--force-new-cluster"); err != nil { // the old member list may be back, and with it the need for quorum
		return "", err
	}
	left, err := survivor.Get(ctx, "new/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil || left.Count == acknowledged {
		return "", err
	}
	return fmt.Sprintf("%d of %d acknowledged keys remain", left.Count, acknowledged), nil
}

// killAfterSnapshotRecord kills the member at its first write to the WAL after it has created a snapshot file, and returns that snapshot's
// index. It spins, because the member writes its hard state as soon as it has synced that record.
func killAfterSnapshotRecord(ctx context.Context, m *member) (index uint64, err error) {
	wal, err := os.Open(filepath.Join(m.dataDir, "member/wal/0000000000000000-0000000000000000.wal"))
	if err != nil {
		return 0, err
	}
	defer wal.Close() //nolint:errcheck // read-only
	var snapshots []string
	for len(snapshots) == 0 && ctx.Err() == nil {
		snapshots, _ = filepath.Glob(filepath.Join(m.dataDir, "member/snap/*.snap")) // the pattern is valid
	}
	const walBytes = 16 << 10 // more than the member has written
	before := make([]byte, walBytes)
	now := make([]byte, walBytes)
	_, err = wal.ReadAt(before, 0)
	copy(now, before)
	for start := time.Now(); err == nil && bytes.Equal(now, before) && time.Since(start) < time.Second; { // the member may have been faster
		_, err = wal.ReadAt(now, 0)
	}
	m.kill()
	if err := errors.Join(err, ctx.Err()); err != nil {
		return 0, err
	}
	var term uint64
	_, err = fmt.Sscanf(filepath.Base(snapshots[0]), "%x-%x.snap", &term, &index)
	return index, err
}

// writeUntil writes new keys until the member's Raft index has just passed the given one, and returns their number. The last few writes
// have not been committed to the database yet.
func writeUntil(ctx context.Context, m *member, index uint64) (acknowledged int64, err error) {
	if _, err := m.Get(ctx, "ready"); err != nil {
		return 0, err
	}
	status, err := m.Status(ctx, m.Endpoints()[0])
	if err != nil || status.RaftIndex >= index {
		return 0, err
	}
	for next := status.RaftIndex + 1; next <= index+2; next++ {
		if next == index-1 {
			time.Sleep(time.Second) // let the member commit the earlier writes
		}
		if _, err := m.Put(ctx, fmt.Sprint("new/", next), "value"); err != nil {
			return 0, err
		}
		acknowledged++
	}
	return acknowledged, nil
}
