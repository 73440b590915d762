package load

import "github.com/etcd-drill/etcd-drill/internal/ledger"

// orderChecker checks etcd's watch guarantees: each revision is delivered once, atomically and in order, and no event is older than the
// start revision or a progress notification (https://etcd.io/docs/v3.6/learning/api_guarantees/#watch-apis).
type orderChecker struct {
	start     int64 // start revision of the watch
	last      int64 // highest event revision so far
	completed int64 // highest event revision in earlier responses; etcd must not send more events for it
	progress  int64 // highest revision in a progress notification
	violation ledger.OutOfOrder
}

// startResponse must be called before the events of a response are checked, unless the response continues a fragment.
func (c *orderChecker) startResponse() { c.completed = c.last }

// recordProgress records a progress notification.
func (c *orderChecker) recordProgress(revision int64) { c.progress = max(c.progress, revision) }

// reachedRevision returns the revision up to which no more events are expected. That includes all revisions before the start of the watch.
func (c *orderChecker) reachedRevision() int64 { return max(c.last, c.progress, c.start-1) }

// checkEvent checks the revision of an event and records any violation. It returns false if the event precedes the start of the watch.
func (c *orderChecker) checkEvent(revision int64) bool {
	// All events of a revision must arrive in one response, so a later response must not repeat or continue that revision.
	alreadyDelivered := c.completed > 0 && revision == c.completed
	switch {
	case revision < c.start:
		c.recordViolation(ledger.OutOfOrder{Revision: revision})
		return false
	case revision < c.last || alreadyDelivered:
		c.recordViolation(ledger.OutOfOrder{Revision: revision, After: c.last})
	case revision <= c.progress:
		c.recordViolation(ledger.OutOfOrder{Revision: revision, After: c.progress, AfterProgress: true})
	}
	c.last = max(c.last, revision)
	return true
}

// recordViolation keeps the first violation and counts the rest.
func (c *orderChecker) recordViolation(violation ledger.OutOfOrder) {
	if c.violation.Revision == 0 {
		c.violation = violation
		return
	}
	c.violation.Others++
}
