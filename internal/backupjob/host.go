package backupjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// host is the real system.
type host struct {
	Config
	// record is the job's run directory. If it is nil, recordErr is the reason.
	record    *artifacts.Job
	recordErr error
}

func (*host) now() time.Time { return time.Now() }

func (*host) free(dir string) uint64 {
	_, free := diskspace.Free(dir)
	return free
}

// save saves the snapshot. It gives up if the database has outgrown the estimate, or if something else takes the space.
func (h *host) save(ctx context.Context, from origin, file string) error {
	ctx, stop := diskspace.Watch(ctx, h.Dir)
	defer stop()
	h.Step("saving a snapshot from " + from.cluster.From.Endpoint)
	var saved atomic.Int64
	h.Options.Progress(func() string { return fmt.Sprintf("%d MiB saved", saved.Load()>>20) })
	defer h.Options.Progress(nil)
	err := from.cluster.SaveSnapshot(ctx, file, fetch.WithProgress(saved.Store))
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("save a snapshot: %w", context.Cause(ctx))
	}
	return err
}

func (h *host) verify(ctx context.Context, from origin, file string) (v verification, err error) {
	if h.record == nil {
		return v, h.recordErr
	}
	ctx, stop := diskspace.Watch(ctx, h.Options.Folder)
	defer stop()
	s := h.Spec
	s.UserBackup = spec.AlreadySaved(from.cluster, file)
	s.UserBackup.WritesOnly = true // otherwise, a cluster whose etcd has a bug in its reads or watches would have no backups
	own, whyNotOwn := h.ownEtcd(ctx)
	defer own.Close()
	s.Etcd = cmp.Or(s.Etcd, own.Dir)
	v.report, err = drill.Rehearse(ctx, s, h.Options)
	if own.Dir != "" && v.report.Runtime.EtcdVersion != "" { // the directory of a static pod means nothing to the user
		v.report.Runtime.EtcdOrigin = own.Origin
		v.report.Runtime.RestoreOrigin = own.Origin
	}
	if s.Etcd == "" {
		v.notes = otherEtcdNotes(from.cluster.From.Version, v.report.Runtime.EtcdVersion, whyNotOwn)
	}
	switch cause := context.Cause(ctx); {
	case v.report.IsBackupVerified() && err == nil:
		v.leasedKeys, err = artifacts.Folder(h.Options.Folder).LeasedKeys()
	case errors.Is(cause, diskspace.ErrLow):
		err = errors.Join(fmt.Errorf("verify the snapshot: %w", cause), h.record.DiscardEvidence())
	case err != nil && err.Error() == v.report.Failure:
		err = nil // the report explains why there is no verdict
	}
	return v, err
}

// ownEtcd returns the binaries of the member on this host if the verification can use them. The error explains why it cannot, and is nil
// if they were not wanted.
func (h *host) ownEtcd(ctx context.Context) (node.Binaries, error) {
	local := h.Diagnosis.Local
	if h.Spec.Etcd != "" || len(local.ClientURLs) == 0 || h.Options.Runtime.Name() != "process" {
		return node.Binaries{}, nil
	}
	own, err := local.Binaries()
	if err != nil {
		return node.Binaries{}, err
	}
	if _, err := h.Options.Runtime.Prepare(ctx, own.Dir); err != nil { // for a directory, this only compares the versions
		own.Close()
		return node.Binaries{}, errors.New("it does not run, or has no restore tool of the same version")
	}
	return own, nil
}

// otherEtcdNotes returns a note if the snapshot was not verified with the etcd that a restore would use.
func otherEtcdNotes(memberVersion, testedVersion string, whyNotOwn error) []string {
	switch {
	case testedVersion == "":
		return nil
	case whyNotOwn != nil:
		return []string{fmt.Sprintf("The member's own etcd %s was not used, because %v.", memberVersion, whyNotOwn)}
	case semver.MajorMinor("v"+memberVersion) != semver.MajorMinor("v"+testedVersion):
		return []string{"The cluster runs etcd " + memberVersion + ". If this host has its binaries, specify their directory with --etcd."}
	}
	return nil
}

func (h *host) upload(ctx context.Context, file string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	h.Step("")
	state, err := userscript.Command{
		Args:   []string{"/bin/sh", "-c", "export BACKUP=$1; shift\n" + h.Upload, "--upload", file},
		Stdout: os.Stderr,
		Stderr: os.Stderr,
		Guard:  h.Guard,
	}.Run(ctx)
	if err = cmp.Or(err, context.Cause(ctx)); err == nil && !state.Success() {
		err = errors.New(state.String())
	}
	return err
}
