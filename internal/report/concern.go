package report

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// ConcernKind identifies a Concern.
type ConcernKind string

// The kinds of concerns.
const (
	NoQuorum      ConcernKind = "no-quorum"      // the snapshot is from a member without quorum
	Rewound       ConcernKind = "rewound"        // the revision is below the previous backup's
	SeriesStopped ConcernKind = "series-stopped" // the directory no longer receives backups
)

// Concern is a sign that a backup lacks writes, although it may be intact. It keeps the result from being Passed, but the backup still
// counts as verified.
type Concern struct {
	Kind    ConcernKind `json:"kind"`
	Problem string      `json:"problem"`
	Next    string      `json:"next"`
}

const questionUpToDate = "Is it up to date?"

// result is NoVerdict for a member without quorum, because the other members may have been down instead of accepting writes.
func (c Concern) result() Result {
	if c.Kind == NoQuorum {
		return NoVerdict
	}
	return Failed
}

func (c Concern) answer() answer {
	a := answer{Question: questionUpToDate, Short: "NO", Class: c.result(), next: []string{c.Next}}
	if a.Class == NoVerdict {
		a.Short = "UNKNOWN"
	}
	return a.saying(c.Problem, problem.Parts{})
}

func (r Report) concerns() []Concern {
	if r.Backup == nil {
		return nil
	}
	return r.Backup.Concerns
}

func (r Report) hasConcern(kind ConcernKind) bool {
	return slices.ContainsFunc(r.concerns(), func(c Concern) bool { return c.Kind == kind })
}
