package intake

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

const (
	// maxCountedBytes is the approximate size of the latest backups whose keys are all counted.
	maxCountedBytes = int64(256) << 20
	// sampleSpacing is the factor by which the distance from the newest backup grows between the older ones that are counted.
	sampleSpacing = 4
)

func hasLostMost(before, after int64) bool { return 2*after < before }

// keyCounter counts the keys without a lease, which are those that do not expire.
type keyCounter struct {
	ctx    context.Context
	series []*Backup
	keys   map[*Backup]int64
}

// countKeys returns the number of keys in each backup of a series, which is sorted oldest first. Counting reads a whole file, so a long
// series of large backups is sampled unless Offer.CompareAll is set. A loss between two samples is located by bisection, and the other
// backups get their predecessor's number.
func (u *unpacker) countKeys(series []*Backup) (map[*Backup]int64, error) {
	if len(series) < 2 {
		return nil, nil
	}
	c := keyCounter{ctx: u.ctx, series: series, keys: map[*Backup]int64{}}
	budget := maxCountedBytes
	newest := len(series) - 1
	later := newest
	for i, b := range slices.Backward(series) {
		isSample := i == 0 || newest-i >= sampleSpacing*(newest-later)
		if u.offer.CompareAll || budget > 0 || isSample || b.recorded.keys != nil {
			if budget <= 0 {
				u.showStatus(fmt.Sprintf("counting the keys in %d of %d", len(series)-i, len(series)))
			}
			budget -= c.count(b)
			c.bisect(i, later)
			later = i
		}
	}
	for i, b := range series[1:] {
		if _, ok := c.keys[b]; !ok {
			c.keys[b] = c.keys[series[i]]
		}
	}
	return c.keys, context.Cause(u.ctx)
}

// count counts a backup's keys unless the backup command has, and returns the number of bytes that it has read.
func (c keyCounter) count(b *Backup) (bytes int64) {
	if b.recorded.keys != nil {
		c.keys[b] = *b.recorded.keys
		return 0
	}
	info, err := os.Stat(b.db)
	if err != nil || c.ctx.Err() != nil { // retention may have deleted it
		return 0
	}
	if keys, err := dbpages.CountUnleasedKeys(b.db); err == nil {
		c.keys[b] = keys
	}
	return info.Size()
}

// bisect counts backups between two others, until it has found the one that lost most of the keys, or that they were lost gradually.
func (c keyCounter) bisect(earlier, later int) {
	if later-earlier < 2 || !hasLostMost(c.keys[c.series[earlier]], c.keys[c.series[later]]) {
		return
	}
	middle := (earlier + later) / 2
	c.count(c.series[middle])
	c.bisect(earlier, middle)
	c.bisect(middle, later)
}
