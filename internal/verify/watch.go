package verify

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Watch describes a client that watched all keys throughout the outage. Like most clients, it resumes after the last event that it received
// and does not check the cluster ID.
type Watch struct {
	Name string `json:"name"`
	// Last is the last revision that the client received from the old cluster.
	Last int64 `json:"last"`
	// Made counts the recovered cluster's revisions up to Until, which is greater than Last. Heard counts those that the client received.
	// FirstHeard is the first of them, or 0 if there is none.
	Made       int64 `json:"made"`
	Until      int64 `json:"until"`
	Heard      int64 `json:"heard"`
	FirstHeard int64 `json:"firstHeard,omitempty"`
	// Clusters lists the clusters that responded, in order.
	Clusters []identity.ClusterID `json:"clusters"`
	// Cancelled is the compact revision with which the watch was canceled, or 0. Failure is any other reason why the watch stopped.
	Cancelled int64  `json:"cancelled,omitempty"`
	Failure   string `json:"failure,omitempty"`
	// Caches is set if the client keeps a cache like a Kubernetes informer and relists all keys when its watch is canceled. Differences
	// counts the keys that differ between the cache and the recovered cluster at revision Until.
	Caches        bool         `json:"caches,omitempty"`
	Differences   int64        `json:"differences,omitempty"`
	DifferingKeys []ledger.Key `json:"differingKeys,omitempty"` // the first few
}

// missed returns the number of the recovered cluster's revisions that the client did not receive.
func (w Watch) missed() int64 { return w.Made - w.Heard }

// missedSilently reports whether the client missed the new cluster's revisions up to Last without receiving an error.
func (w Watch) missedSilently() bool {
	noError := w.Failure == "" && w.Cancelled == 0
	receivedNoneUpToLast := w.FirstHeard == 0 || w.FirstHeard > w.Last
	return noError && w.missed() > 0 && receivedNoneUpToLast
}

// checkWatches checks the clients that watched throughout the outage. After a revision bump, their watches must have been canceled.
// Without a bump, etcd sends them nothing until the new cluster passes their last revision. That is etcdutl's default, and no corruption
// (etcd issues 14303 and 16028, Kubernetes issue 107457).
func (j *judge) checkWatches() {
	bumped := j.ref != nil && j.ref.bumped()
	j.findings.pass(CheckWatch, "", int64(len(j.ev.Watches)))
	for _, w := range j.ev.Watches {
		switch {
		case w.Failure != "":
			j.findings.skip(CheckWatch, Finding{Kind: NoEvidence}, "the %s failed: %s", w.Name, w.Failure)
			continue
		case w.Made == 0:
			j.findings.skip(CheckWatch, Finding{Kind: TooLittle}, "no key was changed while the %s was watching", w.Name)
			continue
		case bumped && w.Cancelled == 0:
			j.findings.fail(CheckWatch, Finding{Kind: Deaf, Revision: w.Last},
				"the %s was not canceled after the revision bump and missed %d of %s", w.Name, w.missed(), plural(w.Made, "change"))
		case w.missedSilently():
			j.findings.note("the %s silently missed %d of %s because it resumed at revision %d of the old cluster%s",
				w.Name, w.missed(), plural(w.Made, "change"), w.Last+1, w.cacheDifferenceText())
			continue
		case w.Cancelled == 0 && w.missed() != 0:
			j.findings.fail(CheckWatch, Finding{Kind: Missing, Revision: w.FirstHeard},
				"the %s received revision %d, but missed %s up to revision %d", w.Name, w.FirstHeard, plural(w.missed(), "change"), w.Until)
		}
		if w.Differences > 0 {
			j.findings.fail(CheckWatch, Finding{Kind: Changed}, "the %s has incorrect data%s", w.Name, w.cacheDifferenceText())
		}
	}
}

// cacheDifferenceText returns a message suffix that describes how the client's cache differs from etcd, or "" if it does not.
func (w Watch) cacheDifferenceText() string {
	if w.Differences == 0 {
		return ""
	}
	var keys []string
	for _, key := range w.DifferingKeys {
		keys = append(keys, fmt.Sprintf("%q", key))
	}
	return fmt.Sprintf("; its cache is out of sync with etcd for %s, including %s", plural(w.Differences, "key"), strings.Join(keys, ", "))
}

func (j *judge) watchClaim() Claim {
	var cancelled, silent, complete, caches int
	var missed int64
	for _, w := range j.ev.Watches {
		switch {
		case w.Cancelled != 0:
			cancelled++
		case w.missedSilently():
			silent++
			missed = max(missed, w.missed())
		case w.missed() == 0:
			complete++
		}
		if w.Caches && w.Differences == 0 {
			caches++
		}
	}
	text := plural(len(j.ev.Watches), "client") + " watched through the outage"
	if cancelled > 0 {
		text += fmt.Sprintf("; %d canceled because the revision was compacted", cancelled)
	}
	if silent > 0 {
		text += fmt.Sprintf("; %d silently missed up to %s", silent, plural(missed, "change"))
	}
	if complete > 0 {
		text += fmt.Sprintf("; %d received every change", complete)
	}
	if caches > 0 {
		text += fmt.Sprintf("; %s consistent with etcd", plural(caches, "cache"))
	}
	return j.findings.claim(CheckWatch, text)
}
