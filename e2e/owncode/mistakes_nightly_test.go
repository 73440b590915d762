//go:build e2e && nightly

package owncode_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func mistakesOfIdentity() map[string]mistake {
	return map[string]mistake{
		"each member with etcdutl's defaults": {
			restore: restoreChanged(func(r *request) {
				r.Name, r.PeerURL, r.InitialCluster = "default", "http://localhost:2380", "default=http://localhost:2380"
			}),
			members: 2, kind: verdict.Split, cause: "restored each member alone", advice: "--name",
		},
		"a token for each member": {
			restore: restoreChanged(func(r *request) { r.Token = r.Name }),
			members: 2, kind: verdict.Split, cause: "into separate clusters",
		},
	}
}

func mistakesOfChoice() map[string]mistake {
	var cached, first, newest, shared, beforeChange string
	return map[string]mistake{
		"different backups": {
			save: func(ctx context.Context, member clientv3.Config, dir string) error {
				first = cmp.Or(first, dir)
				return save(ctx, member, dir)
			},
			restore: restoreChanged(func(r *request) { r.Backup = map[string]string{"m1": r.Backup, "m2": first}[r.Name] }),
			members: 2, steps: twoBackups + "restore: b", kind: verdict.Diverged, cause: "from different backups",
		},
		"cached download": {
			restore: restoreChanged(func(r *request) {
				cached = cmp.Or(cached, r.Backup)
				r.Backup = cached
			}),
			steps: restoreTwice, kind: verdict.Outdated, cause: `like the backup "a"`,
		},
		"stale password": {
			restore: restoreChanged(func(r *request) { r.Backup = beforeChange }),
			save: func(ctx context.Context, member clientv3.Config, dir string) error {
				beforeChange = cmp.Or(beforeChange, dir)
				return save(ctx, member, dir)
			},
			steps: "writes: pause; request: user-add; backup: a; request: user-passwd; backup: b; restore: b", kind: verdict.LostUsers,
			cause: "has not had since the backup started", advice: "not an older one",
		},
		"a link to the newest": {
			save: func(ctx context.Context, member clientv3.Config, dir string) error {
				shared = cmp.Or(shared, must(os.MkdirTemp("", "shared-")))
				return errors.Join(save(ctx, member, shared), os.Symlink(snapshotIn(shared), snapshotIn(dir)))
			},
			steps: twoBackups + "restore: a", kind: verdict.Foreign, cause: `like the backup "b"`,
		},
		"always the newest": {
			save: func(ctx context.Context, member clientv3.Config, dir string) error {
				newest = dir
				return save(ctx, member, dir)
			},
			restore: restoreChanged(func(r *request) { r.Backup = newest }),
			steps:   twoBackups + "restore: a", kind: verdict.Foreign, cause: `like the backup "b"`,
		},
	}
}

func mistakesOfContent() map[string]mistake {
	return map[string]mistake{
		"fixed bump": {
			restore: restoreChanged(func(r *request) { r.Bump = 1_000_000 }),
			steps:   "backup: a; restore: {name: a, bump: 1}; writes: 20; restore: {name: a, bump: 1}; backup: b; restore: b",
			kind:    verdict.Rewound, cause: "bump is too small", advice: "from the clock",
		},
		"extra key": {
			restore: restoreThrough(func(ctx context.Context, client *clientv3.Client, _ request) {
				must(client.Put(ctx, "restored", "yes"))
			}),
			steps: "writes: pause; backup: a; restore: a", kind: verdict.Phantom, cause: `"restored" is unexpected`,
		},
		"renumbered keys": {
			restore: restoreThrough(func(ctx context.Context, client *clientv3.Client, _ request) {
				for _, kv := range must(client.Delete(ctx, "", clientv3.WithPrefix(), clientv3.WithPrevKV())).PrevKvs {
					must(client.Put(ctx, string(kv.Key), string(kv.Value), clientv3.WithLease(clientv3.LeaseID(kv.Lease))))
				}
			}),
			kind: verdict.NoEvidence, cause: "NO VERDICT.*other revisions",
		},
		"error": {
			restore: func(context.Context, request) error { return errors.New("no such bucket") },
			kind:    verdict.NotRestored, cause: "failed to restore m1: no such bucket",
		},
		"partial directory": {
			restore: func(ctx context.Context, r request) error {
				return errors.Join(restore(ctx, r), os.RemoveAll(r.DataDir+"/member/wal"))
			},
			kind: verdict.NotRestored, cause: "partial data directory for m1",
		},
		"no backup": {save: func(context.Context, clientv3.Config, string) error { return nil }, kind: verdict.BadBackup, cause: "wrote no file"},
	}
}

func mistakesInDeltas() map[string]mistake {
	const steps = "backup: a; writes: 200; restore: a"
	return map[string]mistake{
		"etcd without the other members": {
			restore: func(ctx context.Context, r request) error {
				return errors.Join(restore(ctx, r), errors.New("\x1b[31metcd is not ready\x1b[0m"))
			},
			members: 2, kind: verdict.NotRestored, cause: "restore m1: etcd is not ready", advice: "only the first member, as a cluster of one",
		},
		"guessed TTL": {
			save: saveWithDeltas,
			restore: restoreThrough(func(ctx context.Context, client *clientv3.Client, r request) {
				for _, revision := range laterRevisions(r) {
					for id := range revision.TTLs {
						revision.TTLs[id] = 77
					}
					must(0, revision.Apply(ctx, client))
				}
			}),
			steps: "writes: pause; backup: a; request: lease-attach; wait: 1s; restore: a", kind: verdict.LostLeases,
			cause: "the TTL 77s instead of",
		},
		"skipped deltas": {
			save: saveWithDeltas,
			restore: restoreThrough(func(ctx context.Context, client *clientv3.Client, r request) {
				for _, ops := range readDeltas(ctx, client, r)[20:] {
					must(client.Txn(ctx).Then(ops...).Commit())
				}
			}),
			steps: steps, kind: verdict.Missing, cause: "FAILED.*matches no revision",
		},
	}
}

func TestOtherMistakesAreNamed(t *testing.T) {
	for _, mistakes := range []map[string]mistake{mistakesOfIdentity(), mistakesOfChoice(), mistakesOfContent(), mistakesInDeltas()} {
		for name, m := range mistakes {
			t.Run(name, m.test)
		}
	}
}
