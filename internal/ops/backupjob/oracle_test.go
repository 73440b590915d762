package backupjob

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// The bound in docs/backup.md, in addition to the files that the policy keeps.
const (
	maxBeforeDrops = 4
	maxUnverified  = 3 + maxBeforeDrops
)

// shared is the backup directory, and what the oracle knows about it. The oracle never reads the directory's records.
type shared struct {
	t         *testing.T
	dir       string
	policy    backupdir.Policy
	snapshots []saved
	series    map[backupdir.Source]*series
	seen      map[string]int
}

func newShared(t *testing.T, policy backupdir.Policy) *shared {
	return &shared{t: t, dir: memoryDir(t), policy: policy, series: map[backupdir.Source]*series{}, seen: map[string]int{}}
}

// saved is what the oracle knows about a snapshot. The length of its file identifies it, and size is what it takes on the simulated disk.
type saved struct {
	world       string
	source      backupdir.Source // the job's choice, which checkSource judges
	host        string
	inContainer bool
	time        time.Time
	started     time.Time
	history     uint32
	revision    int64
	compacted   int64
	size        uint64
	keys        int64 // without leased keys
	verified    bool
	failed      bool
	hasDrop     bool
}

// series is what the oracle knows about the snapshots of one source.
type series struct {
	world string
	hour  int // of the last snapshot
	// protected has the snapshots that must exist, by the reason.
	protected   map[string]int
	largestDrop map[bool]int64 // by saved.verified
	// overdue counts the verified backups since the last job that nothing kept from pruning.
	overdue  int
	lastTime time.Time // of the last verified backup
}

func (w *world) fatalf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("%s, hour %d: %s", w.name, w.hour, fmt.Sprintf(format, args...))
}

func (w *world) seriesOf(source backupdir.Source) *series {
	if w.series[source] == nil {
		w.series[source] = &series{world: w.name, hour: w.hour, protected: map[string]int{}, largestDrop: map[bool]int64{}}
	}
	return w.series[source]
}

// deleteFormerSeries does what the manual asks of an operator, two days after a restore or after a job has left backups alone.
func (w *world) deleteFormerSeries() {
	for source, s := range w.series {
		if s.world != w.name || w.hour < s.hour+48 || w.last < 0 || source == w.snapshots[w.last].source || source == w.source {
			continue
		}
		for i, name := range w.files() {
			if w.snapshots[i].source == source && os.Remove(filepath.Join(w.dir, name)) != nil {
				w.fatalf("cannot remove %s", name)
			}
		}
		delete(w.series, source)
	}
}

// checkSource judges the series to which a job has added a snapshot.
func (w *world) checkSource(s saved, result report.Job) {
	if owner := w.seriesOf(s.source).world; owner != w.name {
		w.fatalf("the job has joined the backups of %s", owner)
	}
	if w.last < 0 || w.snapshots[w.last].source.Cluster != s.source.Cluster {
		return
	}
	previous := w.snapshots[w.last]
	isWiped := previous.history != s.history
	hasRestarted := isWiped || !previous.started.Equal(s.started)
	canCompare := previous.verified && previous.revision > 1 && previous.compacted == s.compacted
	isEvident := !hasRestarted || !isWiped && canCompare && previous.inContainer && s.started.After(previous.time)
	isNoted := slices.ContainsFunc(result.Notes, func(note string) bool { return strings.Contains(note, "fixed host name") })
	switch isContinued := previous.source == s.source; {
	case !isContinued && (previous.host == s.host || isEvident):
		w.fatalf("the job did not recognize its cluster's backups")
	case !isContinued && !isNoted && !w.policy.KeepsAll():
		w.fatalf("the job left backups alone without saying so")
	case !isContinued:
		w.seen["left alone"]++
	case previous.host != s.host && isWiped:
		w.fatalf("the job took the backups of a different history for its own")
	case previous.host != s.host && hasRestarted:
		w.seen["new host name after a restart"]++
	case previous.host != s.host:
		w.seen["new host name"]++
	case isWiped && !previous.verified:
		w.seen["wiped after an unverified snapshot"]++
	}
}

// protect updates the protected snapshots for a new one.
func (w *world) protect(i int) {
	s := w.snapshots[i]
	series := w.seriesOf(s.source)
	series.hour = w.hour
	if _, found := series.protected["first failed"]; s.failed && !found {
		series.protected["first failed"] = i
	}
	if previous, found := series.protected["newest unverified"]; found && (!s.verified || previous == w.last) {
		w.protectBeforeDrop(series, previous, s, "unverified ")
	}
	w.last = i
	if !s.verified {
		series.protected["newest unverified"] = i
		return
	}
	if previous, found := series.protected["newest verified"]; found {
		w.protectBeforeDrop(series, previous, s, "")
	}
	series.protected["newest verified"] = i
	series.lastTime = w.clock
}

func (w *world) protectBeforeDrop(series *series, i int, next saved, kind string) {
	s := &w.snapshots[i]
	drop := s.keys - next.keys
	isSharp := drop > 0 && drop*10 >= s.keys
	isRewound := s.verified && next.revision < s.revision
	if s.hasDrop || !isSharp && !isRewound {
		return
	}
	s.hasDrop = true
	series.protected[kind+"before the latest drop"] = i
	if drop > series.largestDrop[s.verified] {
		series.largestDrop[s.verified] = drop
		series.protected[kind+"before the largest drop"] = i
	}
}

// checkKept compares the directory before and after a job.
func (w *world) checkKept(before, after map[int]string) {
	isSuspended := w.policy.KeepsAll() || w.has(noQuorum)
	for i, name := range before {
		s := w.snapshots[i]
		isOwn := s.world == w.name && s.source == w.source
		awaitsUpload := s.verified && i > w.lastUploaded
		if mustStay := !isOwn || isSuspended || awaitsUpload; mustStay && after[i] == "" {
			w.fatalf("%s was deleted", name)
		}
	}
	for reason, i := range w.seriesOf(w.source).protected {
		w.seen[reason]++
		if after[i] == "" {
			w.fatalf("the %s snapshot was deleted", reason)
		}
	}
}

// checkBound checks the names and the number of the files.
func (w *world) checkBound(files map[int]string, reachedCluster bool) {
	var verified, unverified int
	for i, name := range files {
		switch s := w.snapshots[i]; {
		case s.verified != strings.HasSuffix(name, fmt.Sprintf("-%s.db", s.source.Cluster)):
			w.fatalf("a snapshot with verified=%t is called %s", s.verified, name)
		case s.source != w.source || strings.HasSuffix(name, ".part"):
		case s.verified:
			verified++
		default:
			unverified++
		}
	}
	hasPruned := reachedCluster && !w.has(noQuorum)
	isOverBound := verified > w.policy.Last+w.policy.Daily+maxBeforeDrops+w.seriesOf(w.source).overdue ||
		unverified > maxUnverified && hasPruned
	if isOverBound && !w.policy.KeepsAll() {
		w.fatalf("%d verified and %d unverified files exceed the bound", verified, unverified)
	}
}

var fileName = regexp.MustCompile(`etcd-\d+T\d+Z-\w+\.db`)

// checkNamedFiles checks that the files in a job's notes and in its error exist.
func (w *world) checkNamedFiles(result report.Job, err error) {
	for _, name := range fileName.FindAllString(fmt.Sprint(result.Notes, err), -1) {
		if _, err := os.Stat(filepath.Join(w.dir, name)); err != nil {
			w.fatalf("the job names a file that is gone: %v", err)
		}
	}
}
