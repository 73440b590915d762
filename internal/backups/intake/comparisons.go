package intake

import (
	"context"
	"slices"

	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// lookahead is the number of later backups that are compared with a backup along with the one that was asked for.
const lookahead = 32

// comparisons compares the records of backups. Each request starts a process, so it anticipates the next ones, and keeps the results.
type comparisons struct {
	ctx     context.Context
	worker  offline.Worker
	series  []*Backup // the backups that are being judged, oldest first
	results map[[2]*Backup]offline.Relation
}

func newComparisons(ctx context.Context, worker offline.Worker) *comparisons {
	return &comparisons{ctx: ctx, worker: worker, results: map[[2]*Backup]offline.Relation{}}
}

// relate compares two backups. The result is zero if one of them has not been read.
func (c *comparisons) relate(earlier, later *Backup) (offline.Relation, error) {
	pair := [2]*Backup{earlier, later}
	if relation, ok := c.results[pair]; ok {
		return relation, nil
	}
	pairs := append(c.neighbors(), pair)
	if i := slices.Index(c.series, later); i > 0 && c.series[i-1] != earlier { // the doubt about its predecessor may last
		for _, next := range c.series[i+1 : min(i+lookahead, len(c.series))] {
			pairs = append(pairs, [2]*Backup{earlier, next})
		}
	}
	err := c.load(pairs)
	return c.results[pair], err
}

// relateAll compares each of several backups with a later one.
func (c *comparisons) relateAll(earlier []*Backup, later *Backup) (relations []offline.Relation, err error) {
	var pairs [][2]*Backup
	for _, b := range earlier {
		pairs = append(pairs, [2]*Backup{b, later})
	}
	err = c.load(pairs)
	for _, pair := range pairs {
		relations = append(relations, c.results[pair])
	}
	return relations, err
}

// neighbors pairs each backup of the series with the next one.
func (c *comparisons) neighbors() (pairs [][2]*Backup) {
	for i := 1; i < len(c.series); i++ {
		pairs = append(pairs, [2]*Backup{c.series[i-1], c.series[i]})
	}
	return pairs
}

// load compares the pairs that have no result yet.
func (c *comparisons) load(pairs [][2]*Backup) error {
	var missing [][2]*Backup
	var paths [][2]string
	for _, pair := range pairs {
		if _, ok := c.results[pair]; !ok && pair[0].isRead() && pair[1].isRead() {
			c.results[pair] = offline.Relation{}
			missing = append(missing, pair)
			paths = append(paths, [2]string{pair[0].db, pair[1].db})
		}
	}
	relations, err := offline.Relate(c.ctx, c.worker, paths)
	for i, relation := range relations {
		c.results[missing[i]] = relation
	}
	return err
}

// abandoned returns the backups of the series, newest first, whose last writes a restore has kept out of the last one.
func (c *comparisons) abandoned() (abandoned []*Backup, err error) {
	isBreak := func(pair [2]*Backup) bool { return !pair[1].continues(pair[0], c.results[pair]) }
	if !slices.ContainsFunc(c.neighbors(), isBreak) {
		return nil, nil
	}
	earlier, last := c.series[:len(c.series)-1], c.series[len(c.series)-1]
	relations, err := c.relateAll(earlier, last)
	for i, b := range slices.Backward(earlier) {
		wasRestored := relations[i].Shared || last.doubt == nil && last.isInPlaceOf(b)
		if wasRestored && hasForked(relations[i]) && b.Source.RestorePoint > 1 {
			abandoned = append(abandoned, b)
		}
	}
	return abandoned, err
}
