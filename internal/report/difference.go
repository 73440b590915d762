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
	Keys      []ledger.Key       `json:"keys"` // the first MaxDifferingKeys keys of Groups
	// Groups divides the keys that differ by their class, sorted by ChangeClass.Compare. Reports from earlier releases have none.
	Groups []ChangeGroup `json:"groups,omitempty"`
	// List is the name of the file in the run directory that lists every key that differs, if there is such a file.
	List string `json:"list,omitempty"`
}

// ChangeKind is what happened to a key after the backup.
type ChangeKind string

// The kinds of change. Their values are the JSON names of the fields of Changes.
const (
	KeyDeleted ChangeKind = "deleted"
	KeyChanged ChangeKind = "changed"
	KeyNew     ChangeKind = "new"
)

// verb returns the kind's name in text output.
func (k ChangeKind) verb() string {
	switch k {
	case KeyChanged:
		return "modified"
	case KeyNew:
		return "created"
	}
	return string(k)
}

// ChangeClass determines how prominently a changed key is listed.
type ChangeClass struct {
	Change ChangeKind `json:"change"`
	// Routine is set for Kubernetes events and leases, which a healthy cluster creates, modifies and deletes all the time.
	Routine bool `json:"routine,omitempty"`
}

// Compare orders deleted keys before modified keys, and those before created keys. Routine changes come after all others.
func (c ChangeClass) Compare(other ChangeClass) int {
	kinds := []ChangeKind{KeyDeleted, KeyChanged, KeyNew}
	return cmp.Or(compareFalseFirst(c.Routine, other.Routine), slices.Index(kinds, c.Change)-slices.Index(kinds, other.Change))
}

func compareFalseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// ChangeGroup summarizes the changed keys of one class.
type ChangeGroup struct {
	ChangeClass
	Count int64        `json:"count"`
	Keys  []ledger.Key `json:"keys"` // the first MaxDifferingKeys keys
}

// IsRoutine reports whether a Kubernetes resource holds events or leases. API servers store their own leases as masterleases and
// peerserverleases.
func IsRoutine(resource string) bool {
	return slices.Contains([]string{"events", "leases", "masterleases", "peerserverleases"}, resource)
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

// MaxDifferingKeys is the maximum number of keys in Difference.Keys and ChangeGroup.Keys.
const MaxDifferingKeys = 5

// maxShownResources is the maximum number of resources in an answer.
const maxShownResources = 5

// answer fills in a, the answer to "How much is lost?", and returns it.
func (d Difference) answer(a answer) answer {
	if d.Other {
		a.Short = "UNKNOWN"
		a.Class = NoVerdict
		a.Text = "the backup is from a different cluster, or the running cluster has since been restored; " +
			"the backup and the cluster differ in at least " + pluralize(d.total(), "key")
		a.More = append(d.listLines(), a.More...)
		return a
	}
	if d.total() == 0 {
		a.Short = "none"
		a.Text = "no keys have changed in the running cluster since the backup"
		a.Class = cmp.Or(a.Class, Passed)
		return a
	}
	a.Short = pluralize(d.Changed+d.New, "key") // a restore does not lose the deleted keys, but brings them back
	a.Class = cmp.Or(a.Class, NoVerdict)
	a.Text = fmt.Sprintf("%d modified and %d created in the %s since the backup", d.Changed, d.New, pluralize(d.Revisions, "revision"))
	a.More = slices.Concat(d.revivedLines(), d.keyLines(), d.resourceLines(), d.listLines(), d.copyBackLines(), a.More)
	return a
}

// revivedLines returns a line that counts the deleted keys, if there are any.
func (d Difference) revivedLines() []string {
	if d.Deleted == 0 {
		return nil
	}
	return []string{"a restore would bring back " + pluralize(d.Deleted, "deleted key")}
}

// keyLines returns one line with examples for each kind of change. Routine changes are only counted.
func (d Difference) keyLines() (lines []string) {
	if len(d.Groups) == 0 {
		return []string{"keys: " + formatExamples(d.Keys, d.total())}
	}
	var routine int64
	for _, group := range d.Groups {
		if group.Routine {
			routine += group.Count
			continue
		}
		lines = append(lines, oneLine(group.Change.verb()+": "+formatExamples(group.Keys, group.Count)))
	}
	if routine > 0 {
		lines = append(lines, "Kubernetes events and leases: "+pluralize(routine, "key"))
	}
	return lines
}

// formatExamples lists some of total keys, and counts the rest.
func formatExamples(keys []ledger.Key, total int64) string {
	names := mapSlice(keys, formatKey)
	if more := total - int64(len(keys)); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}

// resourceLines returns a line that counts the changes by Kubernetes resource, if there are too many keys to show. The resources with the
// most deleted objects come first, and events and leases last.
func (d Difference) resourceLines() []string {
	if d.total() <= MaxDifferingKeys || len(d.Resources) == 0 {
		return nil
	}
	resources := slices.SortedFunc(maps.Keys(d.Resources), func(a, b string) int {
		return cmp.Or(
			compareFalseFirst(IsRoutine(a), IsRoutine(b)),
			cmp.Compare(d.Resources[b].Deleted, d.Resources[a].Deleted),
			cmp.Compare(d.Resources[b].total(), d.Resources[a].total()),
			cmp.Compare(a, b),
		)
	})
	var names []string
	remaining := d.total()
	for _, name := range resources[:min(len(resources), maxShownResources)] {
		names = append(names, fmt.Sprintf("%s (%d)", name, d.Resources[name].total()))
		remaining -= d.Resources[name].total()
	}
	if remaining > 0 {
		names = append(names, fmt.Sprintf("other keys (%d)", remaining))
	}
	return []string{oneLine("by resource: " + strings.Join(names, ", "))}
}

// listLines returns a line that refers to the full list, if there is one.
func (d Difference) listLines() []string {
	if d.List == "" {
		return nil
	}
	return []string{oneLine("full list: " + d.List + " in the run directory")}
}

// copyBackLines returns a line that refers to the alternative to a restore, if keys other than events and leases were deleted.
func (d Difference) copyBackLines() []string {
	if len(d.Groups) == 0 || d.Groups[0].ChangeClass != (ChangeClass{Change: KeyDeleted}) {
		return nil
	}
	return []string{"to copy deleted keys back without a restore, see docs/copy-keys.md"}
}
