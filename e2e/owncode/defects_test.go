//go:build e2e

package owncode_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// defect is a mistake that leaves a healthy cluster. Its code runs as a Go function or, in a copy of this binary, as a command.
type defect struct {
	name     string
	restore  func(context.Context, request) error
	steps    string
	disaster string // for a runbook; empty if the mistake does not apply to one
	kind     verdict.Kind
	// endsScenario is set if the restored files differ from the old cluster's, so that no member starts on them.
	endsScenario bool
}

func defects() []defect {
	const sameTwice = "backup: a; restore: a; writes: 20; restore: a"
	return []defect{
		{
			name: "skipped hash check", restore: restoreUnchecked,
			steps: "backup: a; restore-corrupt: a; restore: a", kind: verdict.AcceptsCorrupt,
		},
		{
			name: "repeated token", restore: restoreChanged(func(r *request) { r.Token = "restored" }),
			steps: restoreTwice, disaster: "second-restore", kind: verdict.StaleID,
		},
		{
			name: "fixed bump", restore: restoreChanged(func(r *request) { r.Bump = 1_000_000 }),
			steps: sameTwice, disaster: "second-restore", kind: verdict.Rewound,
		},
		{
			name: "no leases", restore: restoreAndEdit(emptyBucket("lease")),
			steps: restoreOnce, disaster: "all-wiped", kind: verdict.LostLeases, endsScenario: true,
		},
		{
			name: "write only in the WAL", restore: restoreWithUnflushedWrite,
			steps: "writes: pause; backup: a; restore: a", disaster: "one-member", kind: verdict.Phantom, endsScenario: true,
		},
	}
}

func restoreUnchecked(_ context.Context, r request) error {
	unchecked := filepath.Join(must(os.MkdirTemp(filepath.Dir(r.DataDir), "")), "db") // restoreFile skips the hash check for this name
	must(0, os.Symlink(snapshotIn(r.Backup), unchecked))
	return restoreFile(unchecked, r)
}

// restoreWithUnflushedWrite leaves the directory as a crash of its temporary member would.
func restoreWithUnflushedWrite(ctx context.Context, r request) (err error) {
	final := r.DataDir
	r.DataDir += ".temporary"
	must(0, restore(ctx, r))
	restored := must(os.ReadFile(filepath.Join(r.DataDir, "member/snap/db")))
	withMember(r.DataDir, clientv3.Config{}, func(client *clientv3.Client) {
		must(client.Put(ctx, "restored", "yes"))
		err = os.CopyFS(final, os.DirFS(r.DataDir))
	})
	must(0, err)
	return os.WriteFile(filepath.Join(final, "member/snap/db"), restored, 0o600)
}

// envDefect makes this binary a restore command with the named defect.
const envDefect = "OWNCODE_DEFECT"

func restoreAsCommand(name string) {
	all := defects()
	must(0, all[slices.IndexFunc(all, func(d defect) bool { return d.name == name })].restore(context.Background(), request{
		Backup:         os.Getenv("DRILL_STORE"),
		DataDir:        os.Getenv("DRILL_DATA_DIR"),
		Name:           os.Getenv("DRILL_NAME"),
		PeerURL:        os.Getenv("DRILL_PEER_URL"),
		InitialCluster: os.Getenv("DRILL_INITIAL_CLUSTER"),
		Token:          os.Getenv("DRILL_TOKEN"),
	}))
}
