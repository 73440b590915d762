package backupjob

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// trouble is a condition that lasts for some hours.
type trouble string

const (
	shortage    trouble = "something else takes the disk space"
	noUpload    trouble = "the upload fails"
	noQuorum    trouble = "the cluster rejects writes"
	unreachable trouble = "the cluster is down"
	corruption  trouble = "the verification fails"
	noVerdict   trouble = "the verification has no verdict"
	kills       trouble = "jobs are killed"
)

var errKilled = errors.New("killed")

// The bound in docs/backup.md, in addition to the files that the policy keeps.
const (
	maxBeforeDrops = 4
	maxUnverified  = 3
)

// saved is what the oracle knows about a snapshot. The length of its file identifies it, and size is what it takes on the simulated disk.
type saved struct {
	cluster  identity.ClusterID
	size     uint64
	keys     int64 // without leased keys
	verified bool
	failed   bool
}

// world simulates a cluster, a disk and a clock. It implements system, and the backup directory is real.
type world struct {
	t      *testing.T
	random *rand.Rand
	dir    string
	policy backupdir.Policy

	hour       int
	clock      time.Time
	cluster    identity.ClusterID
	size       uint64
	keys       int64
	leased     int64
	until      map[trouble]int // the hour at which each trouble ends
	taken      uint64          // by the shortage
	killStep   string
	restoredAt int // the hour

	snapshots []saved
	// protected has the cluster's snapshots that must exist, by the reason.
	protected   map[string]int
	largestDrop int64
	// overdue counts the verified backups since the last job that nothing kept from pruning.
	overdue  int
	lastTime time.Time // of the cluster's last verified backup
	// lastUploaded is the index of the last snapshot that was uploaded.
	lastUploaded int
	seen         map[string]int
}

func (w *world) has(t trouble) bool { return w.hour < w.until[t] }

// advance lets an hour pass.
func (w *world) advance() {
	w.hour++
	w.clock = w.clock.Add(time.Hour)
	w.size += w.random.Uint64N(200 << 10)
	w.keys += w.random.Int64N(50)
	w.leased = w.random.Int64N(w.keys + 1)
	for _, t := range []trouble{shortage, noUpload, noQuorum, unreachable, corruption, noVerdict, kills} {
		if w.random.IntN(400) == 0 {
			w.until[t] = w.hour + 1 + w.random.IntN(1+w.random.IntN(100))
		}
	}
	w.taken = 0
	if w.has(shortage) {
		w.taken = w.random.Uint64N(w.capacity())
	}
	w.killStep = ""
	if w.has(kills) {
		w.killStep = []string{"choose", "save", "saved", "verify", "upload"}[w.random.IntN(5)]
	}
	switch n := w.random.IntN(2000); {
	case n < 25:
		w.keys = w.random.Int64N(w.keys + 1)
	case n < 35:
		w.clock = w.clock.Add(time.Duration(w.random.IntN(2000)-1000) * time.Hour)
	case n < 37:
		w.cluster++
		w.overdue = 0
		w.lastTime = time.Time{}
		w.largestDrop = 0
		clear(w.protected)
		w.restoredAt = w.hour
		w.seen["restore"]++
	}
	if w.hour == w.restoredAt+200 { // the operator deletes the backups from before a restore
		for i, name := range w.files() {
			if w.snapshots[i].cluster != w.cluster && os.Remove(filepath.Join(w.dir, name)) != nil {
				w.t.Fatalf("cannot remove %s", name)
			}
		}
	}
}

func (w *world) verifyBytes() uint64 { return 3*w.size + 160<<20 }

// capacity is the space that the manual asks for. The backups of former clusters are not charged to it.
func (w *world) capacity() uint64 {
	files := uint64(w.policy.Last + w.policy.Daily + maxBeforeDrops + maxUnverified)
	return files*w.size + 5*w.size + 288<<20
}

// files returns the names of the complete snapshots in the directory, by their index in w.snapshots.
func (w *world) files() map[int]string {
	entries, err := os.ReadDir(w.dir)
	if err != nil {
		w.t.Fatal(err)
	}
	names := map[int]string{}
	add := func(path string) {
		if info, err := os.Stat(filepath.Join(w.dir, path)); err == nil && info.Mode().IsRegular() && info.Size() > sha256.Size {
			names[int(info.Size())-sha256.Size-1] = path
		}
	}
	for _, entry := range entries {
		add(entry.Name())
	}
	add(".etcd-drill/snapshot.part")
	return names
}

func (w *world) now() time.Time { return w.clock }

func (w *world) free(string) uint64 {
	used := w.taken
	for i := range w.files() {
		if w.snapshots[i].cluster == w.cluster {
			used += w.snapshots[i].size
		}
	}
	return w.capacity() - min(used, w.capacity())
}

// use checks that writing the bytes leaves etcd its reserve.
func (w *world) use(bytes uint64) {
	if free := w.free(""); free < bytes+128<<20+w.size {
		w.t.Fatalf("hour %d: the job writes %d MiB with %d MiB free", w.hour, bytes>>20, free>>20)
	}
}

func (w *world) reach(step string) {
	if w.killStep == step {
		panic(errKilled)
	}
}

func (w *world) choose(context.Context, *backupdir.Dir) (origin, error) {
	w.reach("choose")
	if w.has(unreachable) {
		return origin{}, errors.New(string(unreachable))
	}
	source := backupdir.Source{Cluster: w.cluster}
	return origin{source: source, saveBytes: w.size, verifyBytes: w.verifyBytes(), isHealthy: !w.has(noQuorum)}, nil
}

func (w *world) save(_ context.Context, _ origin, file string) error {
	w.use(w.size)
	if err := os.WriteFile(file, []byte("incomplete"), 0o600); err != nil {
		return err
	}
	w.reach("save")
	content := make([]byte, len(w.snapshots)+1)
	sum := sha256.Sum256(content)
	w.snapshots = append(w.snapshots, saved{cluster: w.cluster, size: w.size, keys: w.keys})
	err := errors.Join(os.WriteFile(file, slices.Concat(content, sum[:]), 0o600), os.Chtimes(file, w.clock, w.clock))
	w.reach("saved")
	return err
}

func (w *world) verify(context.Context, origin, string) (verification, error) {
	w.use(w.verifyBytes())
	w.reach("verify")
	snapshot := &w.snapshots[len(w.snapshots)-1]
	outcome := verify.Intact
	switch {
	case w.has(corruption):
		outcome = verify.Damaged
		snapshot.failed = true
	case w.has(noVerdict):
		outcome = verify.Inconclusive
	default:
		snapshot.verified = true
		w.overdue++
	}
	backup := &report.Backup{Keys: w.keys + w.leased, Taken: &report.SnapshotOrigin{}}
	return verification{report: report.Report{Backup: backup, Verdict: verify.Verdict{Outcome: outcome}}, leasedKeys: w.leased}, nil
}

func (w *world) upload(_ context.Context, file string) error {
	w.reach("upload")
	if w.has(noUpload) {
		return errors.New(string(noUpload))
	}
	for i, name := range w.files() {
		if name == filepath.Base(file) {
			w.lastUploaded = i
		}
	}
	return nil
}

// runJob runs the real job. A kill runs no code except for releasing the lock.
func (w *world) runJob() (result report.Job, err error) {
	j := &job{system: w, Config: Config{Dir: w.dir, Policy: w.policy, Upload: "upload", Timeout: time.Hour}}
	defer func() {
		if cause := recover(); cause == errKilled { //nolint:errorlint // any other panic is a bug
			err = errKilled
		} else if cause != nil {
			panic(cause)
		}
	}()
	err = j.run(w.t.Context())
	return j.result, err
}

// protect updates w.protected for a new snapshot.
func (w *world) protect(i int) {
	s := w.snapshots[i]
	if _, found := w.protected["first failed"]; s.failed && !found {
		w.protected["first failed"] = i
	}
	if !s.verified {
		w.protected["newest unverified"] = i
		return
	}
	if previous, found := w.protected["newest verified"]; found {
		if drop := w.snapshots[previous].keys - s.keys; drop > 0 && drop*10 >= w.snapshots[previous].keys {
			w.protected["before the latest drop"] = previous
			if drop > w.largestDrop {
				w.largestDrop = drop
				w.protected["before the largest drop"] = previous
			}
		}
	}
	w.protected["newest verified"] = i
	w.lastTime = w.clock
}

// checkFiles compares the directory before and after a job.
func (w *world) checkFiles(before, after map[int]string, reachedCluster bool) {
	for i, name := range before {
		s := w.snapshots[i]
		mustStay := s.cluster != w.cluster || w.policy.KeepsAll() || w.has(noQuorum) || s.verified && i > w.lastUploaded
		if mustStay && after[i] == "" {
			w.t.Fatalf("hour %d: %s was deleted", w.hour, name)
		}
	}
	for reason, i := range w.protected {
		w.seen[reason]++
		if after[i] == "" {
			w.t.Fatalf("hour %d: the %s snapshot was deleted", w.hour, reason)
		}
	}
	var verified, unverified int
	for i, name := range after {
		switch s := w.snapshots[i]; {
		case s.verified != strings.HasSuffix(name, fmt.Sprintf("-%s.db", s.cluster)):
			w.t.Fatalf("hour %d: a snapshot with verified=%t is called %s", w.hour, s.verified, name)
		case s.cluster != w.cluster || strings.HasSuffix(name, ".part"):
		case s.verified:
			verified++
		default:
			unverified++
		}
	}
	isOverBound := verified > w.policy.Last+w.policy.Daily+maxBeforeDrops+w.overdue ||
		unverified > maxUnverified && reachedCluster && !w.has(noQuorum)
	if isOverBound && !w.policy.KeepsAll() {
		w.t.Fatalf("hour %d: %d verified and %d unverified files exceed the bound", w.hour, verified, unverified)
	}
}

// memoryDir returns a temporary directory, in memory if possible. A job syncs its directory several times.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "etcd-drill-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// simulate runs hourly jobs, and returns how often each situation occurred.
func simulate(t *testing.T, seed uint64, policy backupdir.Policy, hours int) map[string]int {
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: memoryDir(t), policy: policy,
		clock: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), cluster: 1, size: 20 << 20, keys: 1000,
		until: map[trouble]int{}, protected: map[string]int{}, seen: map[string]int{},
	}
	for w.hour < hours {
		w.advance()
		before := w.files()
		wasShort := w.free("") < 5*w.size+288<<20
		count := len(w.snapshots)
		result, err := w.runJob()
		passed := err == nil && result.File != ""
		if passed && !w.has(noQuorum) && !w.clock.Before(w.lastTime) {
			w.overdue = 0
		}
		if len(w.snapshots) > count {
			w.protect(count)
		}
		w.checkFiles(before, w.files(), !w.has(unreachable) && w.killStep != "choose")
		isTroubled := slices.ContainsFunc([]trouble{shortage, noUpload, noQuorum, unreachable, corruption, noVerdict, kills}, w.has)
		switch {
		case !passed && !isTroubled && !policy.KeepsAll():
			t.Fatalf("hour %d: the job failed although nothing is wrong: %v", w.hour, err)
		case passed && wasShort:
			w.seen["made room"]++
		case errors.Is(err, diskspace.ErrLow) && result.UnverifiedFile != "":
			w.seen["room only to save"]++
		case errors.Is(err, diskspace.ErrLow):
			w.seen["no room"]++
		case errors.Is(err, errKilled):
			w.seen["killed"]++
		case passed && !result.Pruned && !isTroubled:
			w.seen["clock went back"]++
		}
	}
	return w.seen
}

func TestYearOfHourlyJobs(t *testing.T) {
	etcdtest.SkipIfShort(t)
	seen := simulate(t, 1, backupdir.Policy{Last: 3, Daily: 2}, 365*24)
	t.Log(seen)
	for _, situation := range []string{
		"made room", "room only to save", "no room", "killed", "clock went back", "restore", "first failed", "before the largest drop",
	} {
		if seen[situation] == 0 {
			t.Errorf("the simulation never reached this situation: %s", situation)
		}
	}
}

func TestJobsWithoutPolicyDeleteNothingAndLeaveTheReserve(t *testing.T) {
	if seen := simulate(t, 2, backupdir.Policy{}, 100); seen["room only to save"] == 0 || seen["no room"] == 0 {
		t.Errorf("the disk never filled up: %v", seen)
	}
}
