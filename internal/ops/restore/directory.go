package restore

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// checkDataDir rejects directories in which etcd would not look for its data.
func (op *operation) checkDataDir(ctx context.Context) error {
	if op.Local.DataDir == "" || op.Local.Manifest != "" {
		return nil
	}
	if err := op.layout().CheckDataDir(); err != nil {
		return err
	}
	return refusalFor(op.directoryProblems(ctx))
}

func (op *operation) directoryProblems(ctx context.Context) []node.Problem {
	if len(op.Local.CheckDirectories(false)) == 0 { // the usual case, which does not need the database
		return nil
	}
	return op.Local.CheckDirectories(op.hasUsedData(ctx))
}

// hasUsedData reports whether etcd has run on the data directory. Data that an earlier restore put into the wrong directory does not count.
func (op *operation) hasUsedData(ctx context.Context) bool {
	status, err := datadir.Inspect(op.layout())
	if err != nil || status.DB == "" {
		return false
	}
	local, err := readLocal(ctx, op.Worker, op.layout(), status)
	return err == nil && !slices.ContainsFunc(local.jobs, func(j job) bool { return neverRan(j.plan, local.live) })
}

// openDataDir locks the data directory.
func (op *operation) openDataDir() (*datadir.Dir, error) {
	account := op.Local.Account()
	if account == nil || account.UID == 0 {
		return datadir.Open(op.layout())
	}
	return datadir.OpenFor(op.layout(), datadir.User{UID: account.UID, GID: account.GID, CanUse: account.CanUse})
}

// leftoverNotices returns the warnings about local data that a restore does not carry over or does not replace.
func leftoverNotices(local node.Member, files *memberfiles.Files, b backup) (notices []notice) {
	if writes := files.WritesAfterBackup(b.source); writes > 0 {
		notices = append(notices, noticef(noticeLaterWrites, "The local WAL has %s that came after the backup. To recover them, run "+
			"`etcd-drill replay %s %s --save recovered.db`, and restore that file instead.",
			english.Plural(writes, "write request", ""), shell.Path(b.file()), shell.Path(cmp.Or(local.WALDir, local.DataDir))))
	}
	if local.DataDir == "" {
		return notices
	}
	// The start script of Bitnami's image passes the ID in this file to etcdctl.
	if _, err := os.Stat(filepath.Join(local.DataDir, "member_id")); err == nil {
		notices = append(notices, noticef(noticeMemberID, "%s has the member's old ID, and Bitnami's etcd image would fail to start with it. "+
			"Delete the file before you start etcd.", shell.Path(filepath.Join(local.DataDir, "member_id"))))
	}
	return notices
}
