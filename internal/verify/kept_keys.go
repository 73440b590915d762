package verify

import (
	"fmt"
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// An application's writes are not recorded. Instead, its keys are read before each step that could damage them, and each reading is
// compared with the previous one.

// KeyReading is a cluster's keyspace, as read from one member.
type KeyReading struct {
	Member   string
	Revision int64
	Keys     map[ledger.Key]ledger.KeyValue
	// Moving is set if Revision was compacted during the reading, so that some keys were read at later revisions.
	Moving bool
}

// KeptKeys is the comparison of an application's keys at one revision with a later reading.
type KeptKeys struct {
	Member   string `json:"member"`   // that of the later reading
	Revision int64  `json:"revision"` // that of the earlier reading
	ReadAt   int64  `json:"readAt"`   // that of the later reading
	Same     int64  `json:"same"`
	// Uncompared counts the keys that the application may have changed or deleted between the two revisions.
	Uncompared int64 `json:"uncompared,omitempty"`
	// Each list of differences has at most MaxFindings keys.
	Missing    []ledger.Key `json:"missing,omitempty"`
	Changed    []ledger.Key `json:"changed,omitempty"`
	Unexpected []ledger.Key `json:"unexpected,omitempty"`
}

// CompareKeys compares two readings from one history. The comparison is complete if both are at the same revision.
func CompareKeys(earlier, later KeyReading) KeptKeys {
	kept := KeptKeys{Member: later.Member, Revision: earlier.Revision, ReadAt: later.Revision}
	note := func(list *[]ledger.Key, key ledger.Key) {
		if len(*list) < MaxFindings {
			*list = append(*list, key)
		}
	}
	mayDiffer := later.Revision > earlier.Revision || earlier.Moving || later.Moving
	for _, key := range slices.Sorted(maps.Keys(earlier.Keys)) {
		switch now, exists := later.Keys[key]; {
		case now == earlier.Keys[key]:
			kept.Same++
		case mayDiffer && (!exists || now.Mod > earlier.Revision):
			kept.Uncompared++
		case !exists:
			note(&kept.Missing, key)
		default:
			note(&kept.Changed, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(later.Keys)) {
		if _, existed := earlier.Keys[key]; !existed && later.Keys[key].Mod <= earlier.Revision {
			note(&kept.Unexpected, key)
		}
	}
	return kept
}

// Findings returns the damage that the comparison shows.
func (k KeptKeys) Findings() (found []Finding) {
	add := func(kind Kind, key ledger.Key, text string) {
		found = append(found, Finding{Kind: kind, Outcome: Damaged, Key: key, Revision: k.Revision, Text: text})
	}
	if k.ReadAt < k.Revision {
		add(Lost, "", fmt.Sprintf("the cluster had committed revision %d, but member %s is now at revision %d", k.Revision, k.Member, k.ReadAt))
		return found
	}
	for _, key := range k.Missing {
		add(Missing, key, fmt.Sprintf("member %s lacks the key %q at revision %d, where the cluster had it earlier", k.Member, key, k.Revision))
	}
	for _, key := range k.Changed {
		add(Changed, key, fmt.Sprintf("member %s has different data for the key %q at revision %d than the cluster had earlier",
			k.Member, key, k.Revision))
	}
	for _, key := range k.Unexpected {
		add(Phantom, key, fmt.Sprintf("member %s has the key %q at revision %d, where the cluster lacked it earlier", k.Member, key, k.Revision))
	}
	return found
}

// checkKeysKept checks the comparisons of an application's keys.
func (j *judge) checkKeysKept() {
	var incomplete KeptKeys // the one with the largest gap
	for _, kept := range j.ev.KeptKeys {
		for _, f := range kept.Findings() {
			j.findings.fail(CheckRevision, f, "%s", f.Text)
		}
		if kept.Uncompared > incomplete.Uncompared {
			incomplete = kept
		}
	}
	if incomplete.Uncompared > 0 {
		j.findings.note("revision %d has been compacted, so %s that changed or disappeared since then could not be compared",
			incomplete.Revision, plural(incomplete.Uncompared, "key"))
	}
}
