package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Difference counts the changes in a running cluster since a backup was taken. Restoring the backup would lose them.
type Difference struct {
	Endpoint  string `json:"endpoint"`  // the member that was read
	Revision  int64  `json:"revision"`  // that member's revision
	Revisions int64  `json:"revisions"` // number of revisions since the backup
	// Other is set if the backup is not an earlier state of the running cluster. In that case, Changes counts keys that differ, which are not
	// necessarily changes made since the backup.
	Other bool `json:"other,omitempty"`
	// SetBack, Behind and Restored are set only in reports from earlier releases, which tried to explain why the clusters differ.
	SetBack  bool  `json:"setBack,omitempty"`
	Behind   int64 `json:"behind,omitempty"`
	Restored bool  `json:"restored,omitempty"`
	Changes
	// Resources counts the changed Kubernetes objects by resource.
	Resources map[string]Changes `json:"resources"`
	Keys      []ledger.Key       `json:"keys"` // the first MaxDifferingKeys keys that differ
}

// Changes counts new, changed and deleted keys.
type Changes struct {
	New     int64 `json:"new"`
	Changed int64 `json:"changed"`
	Deleted int64 `json:"deleted"`
}

// Plus returns the sum of c and other.
func (c Changes) Plus(other Changes) Changes {
	return Changes{New: c.New + other.New, Changed: c.Changed + other.Changed, Deleted: c.Deleted + other.Deleted}
}

func (c Changes) total() int64 { return c.New + c.Changed + c.Deleted }

// MaxDifferingKeys is the maximum number of keys in a Difference.
const MaxDifferingKeys = 5

// maxShownResources is the maximum number of resources in an answer.
const maxShownResources = 5

// answer fills in a, the answer to "How much is lost?", and returns it.
func (d Difference) answer(a answer) answer {
	if d.Other {
		a.Short = "UNKNOWN"
		a.Class = NoVerdict
		a.Text = "the backup is from a different cluster, or the running cluster has since been restored; they differ in at least " +
			pluralize(d.total(), "key")
		return a
	}
	if d.total() == 0 {
		a.Short = "none"
		a.Text = "no keys have changed in the running cluster since the backup"
		a.Class = Passed
		return a
	}
	a.Short = pluralize(d.total(), "key")
	a.Class = NoVerdict
	a.Text = fmt.Sprintf("%s created, %d modified and %d deleted in the %s since the backup: %s",
		pluralize(d.New, "key"), d.Changed, d.Deleted, pluralize(d.Revisions, "revision"), oneLine(strings.Join(d.names(), ", ")))
	return a
}

// names lists the keys that differ. If there are too many and they are Kubernetes objects, it lists the resources with the most changes
// instead.
func (d Difference) names() (names []string) {
	if d.total() <= int64(len(d.Keys)) || len(d.Resources) == 0 {
		names = mapSlice(d.Keys, formatKey)
		if more := d.total() - int64(len(d.Keys)); more > 0 {
			names = append(names, fmt.Sprintf("and %d more", more))
		}
		return names
	}
	resources := slices.SortedFunc(maps.Keys(d.Resources), func(a, b string) int {
		return cmp.Or(cmp.Compare(d.Resources[b].total(), d.Resources[a].total()), cmp.Compare(a, b))
	})
	remaining := d.total()
	for _, name := range resources[:min(len(resources), maxShownResources)] {
		names = append(names, fmt.Sprintf("%s (%d)", name, d.Resources[name].total()))
		remaining -= d.Resources[name].total()
	}
	if remaining > 0 {
		names = append(names, fmt.Sprintf("other keys (%d)", remaining))
	}
	return names
}
