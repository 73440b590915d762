package drill

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Names for other modules of types in internal packages.
type (
	// Verdict is what the evidence of a drill proves.
	Verdict = verify.Verdict
	// Outcome is a verdict in one word.
	Outcome = verify.Outcome
	// Finding is one disagreement between what must be and what the evidence shows.
	Finding = verify.Finding
	// FindingKind classifies a Finding.
	FindingKind = verify.Kind
	// Claim is one line of the proof.
	Claim = verify.Claim
	// Goals are what is demanded of a recovery.
	Goals = report.Goals
	// Report is what Rehearse tells about a drill.
	Report = report.Report
	// Lineage identifies the history of a member: the cluster ID, the last revision, and the hash of all data.
	Lineage = collect.Lineage
)

// ErrTwoLineages marks two histories under one cluster ID. etcd itself does not notice them.
var ErrTwoLineages = collect.ErrTwoLineages

// LineageOf asks the member for its lineage.
func LineageOf(ctx context.Context, m *harness.Member) (Lineage, error) {
	return collect.LineageOf(ctx, m)
}

// The profiles of a load.
const (
	Mixed = load.Mixed // puts, overwrites, deletes, transactions, leases
	Puts  = load.Puts  // only puts of keys that were never put before
)

// The outcomes of a verdict.
const (
	Intact       = verify.Intact
	Damaged      = verify.Damaged
	Inconclusive = verify.Inconclusive
)

// The kinds of findings that test suites expect. Verdicts can have others.
const (
	Missing    = verify.Missing
	Changed    = verify.Changed
	Phantom    = verify.Phantom
	Torn       = verify.Torn
	Lost       = verify.Lost
	Diverged   = verify.Diverged
	Stray      = verify.Stray
	Rewound    = verify.Rewound
	Deaf       = verify.Deaf
	WatchOrder = verify.WatchOrder
	WatchGap   = verify.WatchGap
	Ended      = verify.Ended
	NoEvidence = verify.NoEvidence
	TooLittle  = verify.TooLittle
)
