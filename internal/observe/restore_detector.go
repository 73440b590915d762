package observe

import (
	"strings"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
)

// restoreDetector wraps a ledger and detects responses from a restored cluster.
type restoreDetector struct {
	load.Ledger

	mu       sync.Mutex
	newest   ledger.Entry // the entry with the highest revision
	last     time.Time    // when the last write was acknowledged
	replaced bool
}

// Append implements load.Ledger. A write that the restored cluster acknowledged says nothing about the original cluster, so it is recorded
// with an unknown outcome. An entry holds only the text of its error, so ErrForeignCluster is recognized by that text.
func (d *restoreDetector) Append(e ledger.Entry) error {
	d.mu.Lock()
	switch {
	case e.Outcome == ledger.Unknown && strings.Contains(e.Reason, harness.ErrForeignCluster.Error()):
		d.replaced = true
	case e.Outcome != ledger.Acknowledged:
	case e.Revision < d.newest.Revision && e.Call.After(d.newest.Return):
		d.replaced = true
		e.Outcome = ledger.Unknown
		e.Reason = "the revision decreased, so a restored cluster responded"
		e.Owns = false
		e.Revision = 0
	default:
		d.last = e.Return
		if e.Revision > d.newest.Revision {
			d.newest = e
		}
	}
	d.mu.Unlock()
	return d.Ledger.Append(e)
}

// state returns the time of the last acknowledged write, and reports whether a restored cluster has responded.
func (d *restoreDetector) state() (last time.Time, replaced bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.last, d.replaced
}

// replace records that a restored cluster has responded.
func (d *restoreDetector) replace() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.replaced = true
}

// resume resets the time of the last acknowledged write to the current time.
func (d *restoreDetector) resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.last = time.Now()
}
