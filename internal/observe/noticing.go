package observe

import (
	"strings"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
)

// restoreDetector is a ledger that notices the answers of a restored cluster.
type restoreDetector struct {
	load.Ledger

	mu       sync.Mutex
	newest   ledger.Entry // with the greatest revision
	last     time.Time    // of an acknowledgement
	replaced bool
}

// Append implements load.Ledger. A write that the restored cluster has acknowledged says nothing of the old one, so its outcome is unknown.
func (n *restoreDetector) Append(e ledger.Entry) error {
	n.mu.Lock()
	switch {
	case e.Outcome == ledger.Unknown && strings.Contains(e.Reason, harness.ErrForeignCluster.Error()):
		n.replaced = true
	case e.Outcome != ledger.Acknowledged:
	case e.Revision < n.newest.Revision && e.Call.After(n.newest.Return):
		n.replaced = true
		e.Outcome, e.Reason, e.Owns, e.Revision = ledger.Unknown, "the revision went back: a restored cluster has answered", false, 0
	default:
		n.last = e.Return
		if e.Revision > n.newest.Revision {
			n.newest = e
		}
	}
	n.mu.Unlock()
	return n.Ledger.Append(e)
}

// state returns the time of the last acknowledgement, and whether a restored cluster has answered.
func (n *restoreDetector) state() (last time.Time, replaced bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last, n.replaced
}

// replace notes that a restored cluster has answered.
func (n *restoreDetector) replace() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.replaced = true
}

// resume has the time of the last acknowledgement begin now.
func (n *restoreDetector) resume() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last = time.Now()
}
