package backupdir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// A job's temporary files are called job-SCOPE-RANDOM, followed by one of the suffixes.
const (
	jobPrefix    = "job-"
	partSuffix   = ".part"   // the snapshot
	sourceSuffix = ".source" // the arguments of Expect
	recordSuffix = ".record" // a record that is being written

	// releasedJob takes the place of the job's name in the files of earlier binaries, whose jobs have no names.
	releasedJob = "snapshot"
	// claimSuffix follows the name under which a job is about to store a file.
	claimSuffix = ".claim"
)

// scopeOf returns the start of a job's name. It identifies the running kernel and the mount, within which a lock is certain to work.
func scopeOf(lock *os.File) string {
	kernel, err := bounded.ReadFile("/proc/sys/kernel/random/boot_id", bounded.Text)
	if err != nil { // it exists only on Linux
		host, _ := os.Hostname() // without it, a running job's snapshot may be kept as unverified, and that job fails
		kernel = []byte(host)
	}
	var info unix.Stat_t
	_ = unix.Fstat(int(lock.Fd()), &info) // likewise
	sum := sha256.Sum256(fmt.Appendf(kernel, " %d", info.Dev))
	return fmt.Sprintf("%s%x-", jobPrefix, sum[:6])
}

// SalvageInterrupted keeps the complete snapshots of killed jobs as unverified ones, and returns their paths. It removes those jobs' other
// files. A job that the lock may not exclude counts as killed once its files have not changed for the given timeout.
func (d *Dir) SalvageInterrupted(now time.Time, timeout time.Duration) (paths []string, err error) {
	entries, err := os.ReadDir(d.statePath(""))
	if err != nil {
		return nil, err
	}
	changed := map[string]time.Time{releasedJob: {}} // by job
	for _, entry := range entries {
		info, err := entry.Info()
		job, _, _ := strings.Cut(entry.Name(), ".")
		switch {
		case err != nil: // its job has just removed it
		case strings.HasPrefix(job, jobPrefix) && !info.ModTime().Before(changed[job]):
			changed[job] = info.ModTime()
		case strings.HasSuffix(entry.Name(), claimSuffix) && now.Sub(info.ModTime()).Abs() > timeout:
			if err := d.remove(d.statePath(entry.Name())); err != nil {
				return nil, err
			}
		}
	}
	oldestFirst := func(a, b string) int { return changed[a].Compare(changed[b]) }
	for _, job := range slices.SortedFunc(maps.Keys(changed), oldestFirst) {
		if !strings.HasPrefix(job, d.lockScope) && now.Sub(changed[job]).Abs() <= timeout {
			continue
		}
		path, err := d.salvage(job, false)
		if path != "" {
			paths = append(paths, path)
		}
		if err == nil {
			err = d.removeRemains(job)
		}
		if err != nil {
			return paths, err
		}
	}
	return paths, nil
}

// removeRemains removes the files that a job has besides its snapshot.
func (d *Dir) removeRemains(job string) error {
	for _, suffix := range []string{sourceSuffix, recordSuffix} {
		if path := d.statePath(job + suffix); !isAbsent(path) {
			if err := d.remove(path); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Dir) claimPath(path string) string { return d.statePath(filepath.Base(path) + claimSuffix) }

// claimName returns a path that has the time and a suffix in its name, and that does not exist. The time is increased if necessary. No
// other job uses the path until the caller calls release.
func (d *Dir) claimName(at time.Time, suffix string) (string, error) {
	for ; ; at = at.Add(time.Second) {
		path := filepath.Join(d.path, fmt.Sprintf("etcd-%s-%s.db", at.UTC().Format("20060102T150405Z"), suffix))
		claim, err := os.OpenFile(d.claimPath(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return "", err
		}
		_ = claim.Close() // nothing was written
		if _, err = os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			return path, nil
		}
		if d.release(path); err != nil {
			return "", err
		}
	}
}

func (d *Dir) release(path string) {
	_ = d.remove(d.claimPath(path)) // SalvageInterrupted removes it otherwise
}

func isAbsent(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}
