package replay

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Result describes a replay. After an error, the fields that were known by then are set.
type Result struct {
	// File is the snapshot that was written.
	File string `json:"file,omitempty"`
	// Base is the backup that the entries were applied to. It is empty if they were applied from the cluster's first entry.
	Base         string `json:"base,omitempty"`
	BaseRevision int64  `json:"baseRevision"`
	// Salvaged is set if Base is corrupt, and the entries were applied to an earlier state that was found in its pages.
	Salvaged bool `json:"salvaged,omitempty"`
	// MissingRevisions lists the holes in the result. The keys that were last written at those revisions are missing.
	MissingRevisions []holes.Range `json:"missingRevisions,omitempty"`
	// ZeroedKeys lists the keys whose value contains a whole page of zeros that nothing confirms. If Salvaged is set, they are missing.
	ZeroedKeys []string `json:"zeroedKeys,omitempty"`
	WALs       []WAL    `json:"wals"`
	// Revision is the last revision that was recovered, and Entries is the number of Raft entries that were applied.
	Revision int64 `json:"revision"`
	Entries  int   `json:"entries"`
	// Complete is set if the sources prove that the result has every acknowledged write, up to Options.Before if that is set. Otherwise,
	// Doubt says why they do not.
	Complete bool   `json:"complete"`
	Doubt    string `json:"doubt,omitempty"`
	// CheckedAgainst lists the databases that have the same revision and keys as the replay had at their index.
	CheckedAgainst []Witness `json:"checkedAgainst,omitempty"`
	// InDoubt is the number of entries that the cluster may have either committed or discarded, or whose effect may depend on a missing
	// key. They were applied if IncludesDoubtful is set.
	InDoubt          int  `json:"inDoubt"`
	IncludesDoubtful bool `json:"includesDoubtful,omitempty"`
	// BeforeRevision is the highest value of --before-revision that works, if the target could not be reached.
	BeforeRevision int64 `json:"beforeRevision,omitempty"`
	// Remedies lists the commands that work instead of one that has failed.
	Remedies []Remedy `json:"remedies,omitempty"`
	// Deletions lists the largest deletions in the order of their revisions, and SmallerDeletions counts the rest. From and To are the
	// times of the first and last Kubernetes heartbeat. Only a listing sets these fields.
	Deletions        []Deletion `json:"deletions,omitempty"`
	SmallerDeletions int        `json:"smallerDeletions,omitempty"`
	From             time.Time  `json:"from,omitzero"`
	To               time.Time  `json:"to,omitzero"`
	// Changes lists every change to the keys with Options.Prefix, in order.
	Changes  []Change `json:"changes,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Witness is a database that has confirmed a replay.
type Witness struct {
	Path     string `json:"path"`
	Revision int64  `json:"revision"`
}

// WAL describes one source of entries.
type WAL struct {
	Path       string            `json:"path"`
	Member     identity.MemberID `json:"member"`
	FirstIndex uint64            `json:"firstIndex"`
	LastIndex  uint64            `json:"lastIndex"`
	Running    bool              `json:"running,omitempty"`
	Corrupt    bool              `json:"corrupt,omitempty"`
}

// describe records an attempt in the result.
func (r *replay) describe(a attempt, result *Result) {
	result.Revision = a.revision
	result.Entries = a.entries
	result.Salvaged = a.base.proof != nil
	result.MissingRevisions = a.base.holes
	for _, t := range a.testimonies {
		if t.difference == "" {
			result.CheckedAgainst = append(result.CheckedAgainst, Witness{Path: t.witness.name, Revision: t.witness.source.RestorePoint})
		}
	}
	result.Doubt = r.findDoubt(a)
	result.Complete = result.Doubt == ""
	if a.doubt != "" && !result.Complete {
		result.IncludesDoubtful = a.usesTail()
		result.InDoubt = count(a.tail)
	}
	for _, skipped := range r.skipped {
		i := slices.IndexFunc(r.corrupt, func(f corruptFile) bool { return errors.Is(skipped, f.reason) })
		switch {
		case i < 0 || !result.Salvaged || r.ignores(r.corrupt[i].name):
			result.Warnings = append(result.Warnings, skipped.Error())
		case r.corrupt[i].name != a.base.name:
			result.Warnings = append(result.Warnings, shell.Path(r.corrupt[i].name)+" is corrupt too, so only its remaining pages were searched")
		}
	}
	if result.Salvaged && a.base.proof.HasLostLeases {
		result.Warnings = append(result.Warnings, fmt.Sprintf("a page of leases is lost, so some leases may have a TTL of %d seconds "+
			"instead of their own, and leases without keys may be missing", salvage.GuessedTTL))
	}
	if result.Salvaged && a.base.proof.MayHaveDeletedKeys {
		result.Warnings = append(result.Warnings, "the WAL does not reach back to the second-to-last compaction. If the database was "+
			"corrupted during the last one, a key that was deleted before it may have come back")
	}
	if a.base.suspicion != "" && len(result.CheckedAgainst) == 0 {
		result.Warnings = append(result.Warnings, shell.Path(a.base.name)+" may have lost keys: "+a.base.suspicion)
	}
	if result.ZeroedKeys = a.zeros.keys; len(a.zeros.keys) > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf("in %s, %s. Unless the application wrote those zeros, the data is corrupt",
			shell.Path(a.base.name), a.zeros.describe()))
	}
	if !a.base.isEmpty() && !a.base.source.Hashed() && len(result.CheckedAgainst) == 0 {
		result.Warnings = append(result.Warnings, shell.Path(a.base.name)+" has no checksum, so a corrupt value in it cannot be detected")
	}
	if n := a.final.v2Writes; n > 0 {
		result.Warnings = append(result.Warnings, english.Plural(n, "write", "")+
			" through the v2 API could not be recovered, because a snapshot has no v2 data")
	}
}

// findDoubt returns why it is not proven that an attempt has every acknowledged write up to the target, or "".
func (r *replay) findDoubt(a attempt) string {
	if len(a.differing()) > 0 {
		return "the result differs from a database"
	}
	if len(a.base.holes) > 0 {
		return holes.Describe(a.base.holes)
	}
	if a.zeros.isCorrupt && len(a.zeros.keys) > 0 {
		return fmt.Sprintf("%s is corrupt, and %s", shell.Path(a.base.name), a.zeros.describe())
	}
	hasReached := a.hasReached(r.Before)
	if a.doubt != "" && (!hasReached || a.usesTail()) {
		return a.doubt
	}
	if later := r.findLaterTrace(a); later != "" && !hasReached {
		return later
	}
	if n := a.unconfirmedRejections(); n > 0 {
		return fmt.Sprintf("etcd %s rejected %s that the cluster's etcd %s may have accepted. Add --etcd with the path of the cluster's own etcd",
			r.Etcd.Version, english.Plural(int(n), "transaction", ""), a.otherVersion)
	}
	if n := a.unconfirmedDisputes(); n > 0 {
		return fmt.Sprintf("%s may have read a compacted or future revision. Before etcd 3.7, only the member that served such a request "+
			"rejected its writes. Add a member's database", english.Plural(n, "transaction", ""))
	}
	isConfirmed := slices.ContainsFunc(a.testimonies, func(t testimony) bool { return t.witness.continuityDoubt() == "" })
	if isConfirmed || hasReached && a.revision == a.base.source.RestorePoint {
		return ""
	}
	return a.base.continuityDoubt()
}

// findLaterTrace describes a file that shows that the cluster went beyond the end of an attempt, or returns "".
func (r *replay) findLaterTrace(a attempt) string {
	for _, t := range r.traces {
		switch {
		case t.revision > a.revision:
			return fmt.Sprintf("%s has reached revision %d", shell.Path(t.name), t.revision)
		case t.index > a.position.Index:
			return fmt.Sprintf("the files in %s have reached index %d, but the WALs end at index %d", shell.Path(t.name), t.index, a.position.Index)
		}
	}
	return ""
}

// unconfirmedRejections returns the number of rejections that came after every witness. A witness that agrees with the replay confirms
// all rejections up to its index, so the testimonies' counts overlap and must not be added up.
func (a attempt) unconfirmedRejections() uint64 {
	var confirmed uint64
	for _, t := range a.testimonies {
		confirmed = max(confirmed, t.rejections)
	}
	return a.rejections - confirmed
}
