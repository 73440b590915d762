package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backups/replay"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The files that the printed scripts create.
const (
	// oldDataPrefix starts the name of a replaced member's data, in the data directory.
	oldDataPrefix = "member.old-"
	// markerPrefix is followed by a role. The file is in the data directory while the member is being replaced, and holds its peer URLs
	// and its name.
	markerPrefix = "etcd-drill-joins-as-"
	// archivePrefix is followed by a member's ID and one of the suffixes. The file is in the current directory.
	archivePrefix  = "etcd-files-"
	databaseSuffix = "-member.tar.gz"
	corruptSuffix  = "-corrupt.tar.gz"
	walSuffix      = "-wal.tar.gz"
	// copyPrefix starts the name of the untouched copy of a member's corrupt files, in the current directory.
	copyPrefix = "etcd-copy-"
)

// maxArchiveAge is the age above which an archive may be from an earlier outage, and no longer stands for its member.
const maxArchiveAge = 24 * time.Hour

// findArchives returns the names of the recent archives in the current directory.
func findArchives(now time.Time) []string {
	names, _ := filepath.Glob(archivePrefix + "*.tar.gz") // the pattern is valid
	return slices.DeleteFunc(names, func(name string) bool {
		info, err := os.Stat(name)
		return err != nil || now.Sub(info.ModTime()) > maxArchiveAge
	})
}

// lookAtMember takes a first look at the member's files. It avoids opening the database and the WAL of a member that responds. If that
// member's disk has stalled, this process could not exit.
func lookAtMember(ctx context.Context, o Options, layout datadir.Layout) (d Data) {
	running := lookAtPeerURLs(ctx, o)
	pid, isVisiblyLocked := datadir.VisibleLock(layout)
	if !running.Locked || !isVisiblyLocked {
		d = lookAtData(ctx, layout, o.Worker)
	}
	mayBeLocked := d.Locked || d.Err != nil || isVisiblyLocked
	if running.Locked && mayBeLocked {
		d = running
	}
	use, useErr := datadir.ObserveUse(layout)
	if use.OpenDB != "" { // the files in the directory can at most suggest which member that is
		d = Data{Locked: true, Member: cmp.Or(running.Member, d.Member), Cluster: cmp.Or(running.Cluster, d.Cluster)}
		d.ListedURLs = running.ListedURLs
	}
	d.Use = use
	d.UseErr = useErr
	d.Misplaced = findMisplaced(layout)
	if d.Locked && pid > 0 {
		name, _ := bounded.ReadFile(fmt.Sprintf("/proc/%d/comm", pid), bounded.Text) // it may have exited; its arguments may have secrets
		d.Holder = Process{PID: pid, Name: strings.TrimSpace(string(name))}
	}
	for _, dir := range []string{layout.DataDir, layout.WALDir} {
		var fs unix.Statfs_t
		if unix.Statfs(dir, &fs) == nil && fs.Blocks > 0 && fs.Bavail*uint64(fs.Bsize) < wal.FileBytes {
			d.Full = dir
		}
	}
	d.addProgress(o, layout)
	return d
}

// lookAtPeerURLs returns what the etcd at the member's peer URLs says about its data, or the zero value if none responds.
func lookAtPeerURLs(ctx context.Context, o Options) (d Data) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout/4)
	defer cancel()
	for _, peerURL := range o.Local.AdvertisedPeerURLs() {
		if s, err := o.Credentials.IdentifyPeer(ctx, peerURL); err == nil {
			d = Data{Locked: true, HasDB: true, HasWAL: true, Member: identity.MemberID(s.Self.ID), Cluster: s.Cluster}
			for _, entry := range s.List {
				d.ListedURLs = append(d.ListedURLs, entry.ClientURLs...)
			}
		}
	}
	return d
}

// addProgress adds what replacements and restores have recorded in the data directory.
func (d *Data) addProgress(o Options, layout datadir.Layout) {
	for _, r := range []role{asLearner, asVoter} {
		if text, err := bounded.ReadFile(filepath.Join(layout.DataDir, markerPrefix+string(r)), bounded.Text); err == nil {
			peerURLs, name, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
			d.JoinsAs = r
			d.JoinsAt = probe.Listed{Name: name, PeerURLs: strings.FieldsFunc(peerURLs, func(c rune) bool { return c == ',' })}
		}
	}
	d.Kept = glob.In(layout.DataDir, oldDataPrefix+"*")
	status, _ := datadir.Inspect(layout) // lookAtData reports the error if it matters
	jobs := status.History
	if status.Pending != nil && status.Pending.Phase != datadir.Staged {
		jobs = append(jobs, *status.Pending)
	}
	for _, job := range jobs {
		if job.Kept.DataDir != "" && !job.KeptLost {
			d.Kept = append(d.Kept, job.Kept.DataDir)
		}
		d.Restored = 0
		d.Repeat = []string{"--undo"}
		if job.Kind == datadir.Restore && o.Repeat != nil {
			d.Restored, d.Repeat = o.Repeat(job)
		}
	}
}

// lookAtData reads what the member's files say about it, without verifying them.
func lookAtData(ctx context.Context, layout datadir.Layout, worker offline.Worker) (d Data) {
	status, err := datadir.Inspect(layout)
	if err == nil {
		err = datadir.CheckUnlocked(layout)
	}
	if d.Locked = errors.Is(err, datadir.ErrLocked); err != nil && !d.Locked {
		return Data{Err: err}
	}
	d.HasDB = status.DB != ""
	d.HasWAL = status.HasWAL
	d.Unfinished = len(status.Guards) > 0 || status.Pending != nil && status.Pending.Phase == datadir.Exchanging
	member, cluster := layout.WALOwner()
	d.Member = identity.MemberID(member)
	d.Cluster = identity.ClusterID(cluster)
	d.Holds.Writes = d.HasDB || d.HasWAL // until verify knows better
	if !d.HasDB || d.Locked {
		return d
	}
	// An unreadable database leaves these fields empty, and verify finds out why.
	databases, _ := offline.Peek(ctx, worker, []string{status.DB})
	clientURLs, _ := offline.ClientURLs(ctx, worker, status.DB)
	for _, database := range databases {
		d.Holds.Revision = database.RestorePoint
		d.Holds.Database = database.RestorePoint > 0
		for _, m := range database.Members {
			d.List = append(d.List,
				probe.Listed{ID: uint64(m.ID), Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: clientURLs[m.ID], Learner: m.Learner})
		}
	}
	return d
}

// verify reads a stopped member's database and WAL completely. It also returns the etcd versions that they record.
func (d Data) verify(ctx context.Context, layout datadir.Layout, worker offline.Worker) (_ Data, versions []string) {
	if !d.HasDB && !d.HasWAL {
		return d, nil
	}
	examine := func(path string) (recovery.Source, error) { return offline.Examine(ctx, worker, path) }
	files, err := memberfiles.Read(memberfiles.At(layout.DataDir, layout.WALDir), examine)
	if err == nil {
		defer files.Close()
	}
	if errors.Is(datadir.CheckUnlocked(layout), datadir.ErrLocked) { // etcd has started meanwhile, and may have changed the files
		return d, nil
	}
	if d.Err = err; err != nil {
		return d, nil
	}
	d.Holds = holdingsOf(files, d.Holds.Revision)
	d.sample = sampleFiles(files)
	if list := replay.Members(files); len(list) > 0 {
		d.List = nil
		for _, m := range list {
			d.List = append(d.List, probe.Listed{ID: uint64(m.ID), Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, Learner: m.Learner})
		}
	}
	if files.WAL == nil || files.WALProblem() == "" && files.WAL.Last().Index == 0 { // etcd may have started without its data
		d.HasWAL = false
		return d, nil
	}
	d.Member = cmp.Or(d.Member, files.WAL.Member) // the first file may be the corrupt one
	d.Cluster = cmp.Or(d.Cluster, files.WAL.Cluster)
	d.Alarms = files.Alarms()
	d.Version = files.Version()
	d.IsPristine = files.WAL.Restored && files.WAL.Last().Term <= 1
	_, whyNoStart := files.WouldStart()
	if d.Damage = cmp.Or(files.WALProblem(), whyNoStart); files.WALProblem() == "" && files.Database.IsCorrupt() {
		d.Damage = "its database is corrupt"
		if objection := files.Database.Objection(); objection != "" {
			d.Damage = "its database is inconsistent: " + objection
			d.Inconsistent = true
		}
	}
	d.Verified = d.Damage == "" && files.Database.IsIntact()
	if files.Database.IsIntact() {
		versions = []string{files.Database.StorageVersion}
		d.Suspicion = files.Database.Suspicion
		d.Obstacles, _ = files.UpgradeObstacles(files.Database.Source)
		leftovers, _ := files.LeftoverMembers(files.Database.Source)
		for _, m := range leftovers {
			d.Membership.Leftovers = append(d.Membership.Leftovers, m.ID)
		}
	}
	return d, append([]string{files.Version()}, versions...)
}

// holdingsOf returns what the files contain. revision is what a glance at the database has shown.
func holdingsOf(files *memberfiles.Files, revision int64) Holdings {
	h := Holdings{Revision: revision, Writes: revision > 1}
	for _, database := range files.Databases() {
		isBlank := database.IsIntact() && database.RestorePoint <= 1 && len(database.Members) == 0
		h.Database = h.Database || !database.IsCorrupt() && !isBlank
		h.Writes = h.Writes || database.RestorePoint > 1
		if database.IsIntact() {
			h.Index = max(h.Index, database.RaftIndex)
		}
	}
	h.Remains = !h.Database && slices.ContainsFunc(files.Databases(), (*memberfiles.Database).HasRemains)
	h.Writes = h.Writes || h.Remains
	if files.WAL != nil && files.WAL.Last().Index > 0 {
		h.Index = max(h.Index, files.WAL.Commit)
		h.WholeWAL = files.WAL.StartsEmpty() && !files.IsV2Backup()
		hasUnknownPast := !h.WholeWAL && revision == 0
		h.Writes = h.Writes || hasUnknownPast || files.WritesAfter(0) > 0
	}
	return h
}
