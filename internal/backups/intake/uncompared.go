package intake

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// findUncompared returns the other backups that could not be read, although nothing shows that they are corrupt. Any of them may have data
// that the newest one has lost.
func (c Choice) findUncompared() []*Backup {
	usableJobs := map[string]bool{}
	usableCopies := map[string]bool{} // a backup may be stored both with and without encryption
	copyName := func(b *Backup) string { return filepath.Join(filepath.Dir(b.path), b.bareName()) }
	for _, b := range c.eligible {
		if isUsable(b) {
			usableJobs[b.job] = true
			usableCopies[copyName(b)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(c.Backups), func(b *Backup) bool {
		if b == c.Newest || isUsable(b) || b.isRuledOut || usableCopies[copyName(b)] {
			return true
		}
		if _, err := os.Stat(b.path); errors.Is(err, fs.ErrNotExist) { // a dangling link, or retention has just deleted it
			return true
		}
		if b.isDir {
			return !b.mayHoldBackups()
		}
		isUnrelated := errors.Is(b.trialErr, recovery.ErrNotBackup) && !usableJobs[b.job] && !b.looksLikeBackup()
		return isUnrelated || !slices.Contains(c.eligible, b)
	})
}

// uncomparedReason says why c.uncompared leaves the newest backup in doubt.
func (c Choice) uncomparedReason() string {
	return fmt.Sprintf("%s could not be compared with %s (%s)", DisplayName(c.Newest.Name), listNames(c.uncompared), c.uncompared[0].Problem)
}

func (c Choice) uncomparedConcern() report.Concern {
	return report.Concern{
		Kind:    report.InDoubt,
		Problem: c.uncomparedReason(),
		Next:    fmt.Sprintf("Fix that problem, move the backups that cannot be read out of %s, or specify a file", shell.Path(c.location)),
	}
}
