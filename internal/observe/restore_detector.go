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

	mu          sync.Mutex
	newestEntry ledger.Entry // the entry with the highest revision
	lastAckAt   time.Time    // when the last write was acknowledged
	replaced    bool         // a restored cluster has responded in place of the original one
}

// Append implements load.Ledger. A write that the restored cluster acknowledged says nothing about the original cluster, so it is recorded
// with an unknown outcome. An entry holds only the text of its error, so ErrForeignCluster is recognized by that text.
func (d *restoreDetector) Append(e ledger.Entry) error {
	d.mu.Lock()
	// Within one cluster, a write that starts after another has returned never gets a lower revision.
	revisionDecreased := e.Revision < d.newestEntry.Revision && e.Call.After(d.newestEntry.Return)
	switch {
	case e.Outcome == ledger.Unknown && strings.Contains(e.Reason, harness.ErrForeignCluster.Error()):
		d.replaced = true
	case e.Outcome != ledger.Acknowledged: // there is no revision to compare
	case revisionDecreased:
		d.replaced = true
		e.Outcome = ledger.Unknown
		e.Reason = "the response has a lower revision than an earlier write, which suggests that it came from a restored cluster"
		e.Owns = false
		e.Revision = 0
	default:
		d.lastAckAt = e.Return
		if e.Revision > d.newestEntry.Revision {
			d.newestEntry = e
		}
	}
	d.mu.Unlock()
	return d.Ledger.Append(e)
}

// state returns the time of the last acknowledged write, and reports whether a restored cluster has responded.
func (d *restoreDetector) state() (last time.Time, replaced bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lastAckAt, d.replaced
}

// markReplaced records that a restored cluster has responded.
func (d *restoreDetector) markReplaced() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.replaced = true
}

// resume resets the time of the last acknowledged write when the original cluster resumes after a temporary outage, so that the same gap is
// not detected as an outage again.
func (d *restoreDetector) resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastAckAt = time.Now()
}
