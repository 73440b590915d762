package external

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// Backup is what a running cluster is compared with.
type Backup struct {
	Source   recovery.Source
	Contents recovery.Contents
	Keys     ledger.Stream[ledger.KeyValue] // sorted
	// DigestKey is that of the digests in Keys.
	DigestKey []byte
}

// ChangesSince compares the keys of the cluster with those of a backup.
func (c *Cluster) ChangesSince(ctx context.Context, backup Backup) (*report.Difference, error) {
	since := changesSince{restorePoint: backup.Source.RestorePoint}
	since.Other = c.From.Revision < since.restorePoint
	err := since.count(backup.Keys, c.Keys(ctx, c.From))
	if err == nil && !since.Other {
		err = since.compareData(ctx, c, backup)
	}
	if err != nil {
		return nil, fmt.Errorf("compare with the running cluster: %w", err)
	}
	since.Endpoint, since.Revision = c.From.Endpoint, max(since.Revision, c.From.Revision)
	since.Revisions = max(since.Revision-since.restorePoint, 0)
	return &since.Difference, nil
}

// ComparePresent compares the present keys of a compacted cluster with the backup. It returns nil if they contradict the backup, and else
// an error that counts them: a key that was changed or deleted since the backup shows nothing.
func (c *Cluster) ComparePresent(ctx context.Context, backup Backup) error {
	since, err := c.ChangesSince(ctx, backup)
	if err != nil || since.Other {
		return err
	}
	all := backup.Source.Keys
	return fmt.Errorf("the cluster was compacted beyond the backup, so only its present keys can be compared: %d of the %d keys of the "+
		"backup are unchanged in it; changed: %d; missing: %d; for a full proof, check right after the restore",
		all-since.Changed-since.Deleted, all, since.Changed, since.Deleted)
}

// changesSince counts what a cluster has changed since a backup.
type changesSince struct {
	report.Difference
	restorePoint int64
	latest       []ledger.KeyValue // of those that have not changed
}

// count compares two keyspaces, which are sorted.
func (c *changesSince) count(backup, running ledger.Stream[ledger.KeyValue]) error {
	c.Resources, c.Keys = map[string]report.Changes{}, []ledger.Key{}
	old := ledger.NewCursor(backup)
	defer old.Stop()
	for now, err := range running {
		if err != nil {
			return err
		}
		for ; old.OK && old.Head.Key < now.Key; old.Advance() {
			c.add(old.Head.Key, report.Changes{Deleted: 1})
		}
		c.Revision = max(c.Revision, now.Mod)
		there := old.OK && old.Head.Key == now.Key
		c.compare(old.Head, now, there)
		if there {
			old.Advance()
		}
	}
	for ; old.OK; old.Advance() {
		c.add(old.Head.Key, report.Changes{Deleted: 1})
	}
	return old.Err
}

// compare compares a key of the running cluster with the same key of the backup, if that has it.
func (c *changesSince) compare(old, now ledger.KeyValue, there bool) {
	switch {
	case there && old.Create == now.Create && old.Mod == now.Mod && old.Version == now.Version:
		c.keepLatest(old)
		return
	case there:
		c.add(now.Key, report.Changes{Changed: 1})
	default:
		c.add(now.Key, report.Changes{New: 1})
	}
	lived := now.Create <= c.restorePoint // so an earlier state would have this key as well, in an earlier version
	c.Other = c.Other || now.Mod <= c.restorePoint || lived && (!there || old.Create != now.Create || old.Version >= now.Version)
}

// maxValues bounds how many values are read from a running cluster: of the keys that have not changed since the backup, the latest ones.
// Two clusters that were restored from one backup have its values in common, and differ in later ones.
const maxValues = 1000

func (c *changesSince) keepLatest(pair ledger.KeyValue) {
	c.latest = append(c.latest, pair)
	if len(c.latest) >= 2*maxValues {
		c.cutLatest()
	}
}

func (c *changesSince) cutLatest() {
	slices.SortFunc(c.latest, func(a, b ledger.KeyValue) int { return cmp.Compare(b.Mod, a.Mod) })
	c.latest = c.latest[:min(len(c.latest), maxValues)]
}

// compareData finds another history with the same revisions. The hash covers all data, but a member has none for a revision that was
// compacted.
func (c *changesSince) compareData(ctx context.Context, cluster *Cluster, backup Backup) error {
	for _, said := range cluster.Hashes(ctx, []fetch.MemberStatus{cluster.From}, c.restorePoint) {
		if said.Fault == "" && said.From == backup.Contents.CompactRevision {
			c.Other = said.HashKV != backup.Contents.HashKV
			return nil
		}
	}
	c.cutLatest()
	now, err := cluster.Values(ctx, cluster.From, c.latest, backup.DigestKey)
	for _, old := range c.latest {
		if read, found := now[old.Key]; found && read.Mod == old.Mod && read.Digest != old.Digest {
			c.add(old.Key, report.Changes{Changed: 1})
			c.Other = true
		}
	}
	return err
}

// maxResources bounds the resources that are counted apart, because any key may look like one of an API server.
const maxResources = 2000

func (c *changesSince) add(key ledger.Key, change report.Changes) {
	c.Changes = c.Plus(change)
	if len(c.Keys) < report.MaxDifferingKeys {
		c.Keys = append(c.Keys, key)
	}
	for _, prefix := range recovery.DefaultPrefixes() {
		if object, ok := strings.CutPrefix(string(key), prefix+"/"); ok && len(c.Resources) < maxResources {
			resource := recovery.ResourceOf(object)
			c.Resources[resource] = c.Resources[resource].Plus(change)
		}
	}
}
