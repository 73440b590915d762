package replay

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/k8s/stored"
)

// Deletion is a group of related keys that were deleted at about the same time.
type Deletion struct {
	// BeforeRevision is the value of --before-revision that undoes the deletion, and LastRevision is the revision that completed it.
	BeforeRevision int64 `json:"beforeRevision"`
	LastRevision   int64 `json:"lastRevision"`
	Keys           int   `json:"keys"`
	// Prefix is the keys' common prefix. It is empty for Kubernetes objects.
	Prefix string `json:"prefix,omitempty"`
	// Namespace is the namespace of the Kubernetes objects, and Resources counts them by resource. The namespace itself counts as one.
	Namespace string         `json:"namespace,omitempty"`
	Resources map[string]int `json:"resources,omitempty"`
	// Definition is the name of the CustomResourceDefinition whose deletion has removed the objects, if there is one.
	Definition string `json:"definition,omitempty"`
	// Time is that of the last Kubernetes heartbeat before the deletion, if there was one.
	Time time.Time `json:"time,omitzero"`

	group  string
	isOpen bool // the namespace or the definition is terminating, so later deletions of its objects belong to this one
}

// DeletesNamespace reports whether the namespace itself was deleted, or had begun to be.
func (d Deletion) DeletesNamespace() bool {
	return d.Definition == "" && (d.isOpen || d.Resources["namespaces"] > 0)
}

const (
	// maxDeletions is the number of deletions that a listing shows.
	maxDeletions = 20
	// burstGap is the number of revisions after which a further deletion in the same group counts as a new one.
	burstGap = 100
	// definitions is the resource of CustomResourceDefinitions. A definition is named like the resource that it defines.
	definitions = "customresourcedefinitions.apiextensions.k8s.io"
)

// moment is a revision and its approximate time.
type moment struct {
	revision int64
	time     time.Time
}

// history finds the deletions in a sequence of records.
type history struct {
	now         time.Time
	first       time.Time         // of the first heartbeat
	terminating map[string]moment // when each Kubernetes object got its deletion timestamp
	// lineages holds the existing objects, and cascades the group of each deleted object whose dependents may be in other namespaces.
	lineages map[string]stored.Lineage
	cascades map[string]string
	current  map[string]*Deletion
	finished []Deletion
	omitted  int
	batch    Deletion // the keys that the current revision deletes, except for Kubernetes objects
}

// listDeletions fills in the largest deletions after the base, and the times of the first and last heartbeat.
func listDeletions(ctx context.Context, tx *bolt.Tx, result *Result) error {
	h := history{
		terminating: map[string]moment{},
		lineages:    map[string]stored.Lineage{},
		cascades:    map[string]string{},
		current:     map[string]*Deletion{},
	}
	err := eachRecord(tx, 0, func(r record) error {
		if r.revision > result.BaseRevision {
			h.add(r)
		}
		if r.isDeletion {
			delete(h.lineages, string(r.key))
		} else if _, isObject := stored.ParseKey(string(r.key)); isObject {
			h.lineages[string(r.key)] = stored.LineageOf(r.value)
		}
		return ctx.Err()
	})
	h.endBatch()
	for _, group := range slices.Sorted(maps.Keys(h.current)) {
		h.finished = append(h.finished, *h.current[group])
	}
	h.prune()
	slices.SortStableFunc(h.finished, func(a, b Deletion) int { return cmp.Compare(a.BeforeRevision, b.BeforeRevision) })
	result.Deletions = h.finished
	result.SmallerDeletions = h.omitted
	result.From = h.first
	result.To = h.now
	return err
}

func (h *history) add(r record) {
	if r.revision != h.batch.LastRevision {
		h.endBatch()
	}
	if key, isObject := stored.ParseKey(string(r.key)); isObject {
		h.addObject(r, key)
	} else if r.isDeletion {
		if h.batch.Keys == 0 {
			h.batch = Deletion{BeforeRevision: r.revision, LastRevision: r.revision, Prefix: string(r.key), Time: h.now}
		}
		h.batch.Keys++
		h.batch.Prefix = commonPrefix(h.batch.Prefix, string(r.key))
	}
}

// endBatch records the keys that one revision has deleted. A single key joins the recent deletions of keys next to it.
func (h *history) endBatch() {
	batch := h.batch
	h.batch = Deletion{}
	switch {
	case batch.Keys > 1:
		h.finish(batch)
	case batch.Keys == 1:
		batch.group = "prefix " + batch.Prefix[:bytes.LastIndexByte([]byte(batch.Prefix), '/')+1]
		batch.Keys = 0
		d := h.burst(batch)
		d.Keys++
		d.Prefix = commonPrefix(d.Prefix, batch.Prefix)
	}
}

// addObject processes a record of a Kubernetes object. An object with finalizers, such as a namespace, first gets a deletion timestamp. If
// the replay included that update, the restored cluster would continue the deletion.
func (h *history) addObject(r record, key stored.Key) {
	if renewed := stored.LeaseRenewal(r.key, r.value); renewed.After(h.now) {
		h.now = renewed
		h.first = cmp.Or(h.first, renewed)
	}
	began, isTerminating := h.terminating[string(r.key)]
	if !isTerminating {
		began = moment{revision: r.revision, time: h.now}
	}
	isNamespace := key.Resource == "namespaces"
	if isNamespace {
		key.Namespace = key.Name
	}
	d := Deletion{BeforeRevision: began.revision, LastRevision: r.revision, Namespace: key.Namespace, Time: began.time}
	if key.Resource == definitions {
		d.Definition = key.Name
	}
	lineage := h.lineages[string(r.key)]
	d.group = h.groupOf(key, lineage)
	isBeingDeleted := r.isDeletion || stored.IsTerminating(r.value)
	if isBeingDeleted && lineage.UID != "" && !strings.HasPrefix(d.group, "namespace ") {
		h.cascades[lineage.UID] = d.group
	}
	switch {
	case !r.isDeletion && !isTerminating && stored.IsTerminating(r.value):
		h.terminating[string(r.key)] = began
		if isNamespace || d.Definition != "" {
			if earlier := h.current[d.group]; earlier != nil {
				h.finish(*earlier)
			}
			d.isOpen = true
			h.current[d.group] = &d
		}
	case !r.isDeletion, slices.Contains([]string{"events", "leases", "masterleases"}, key.Resource): // these expire all the time
	default:
		delete(h.terminating, string(r.key))
		burst := h.burst(d)
		burst.Keys++
		if burst.Resources == nil {
			burst.Resources = map[string]int{}
		}
		burst.Resources[key.Resource]++
		if isNamespace || d.Definition != "" {
			burst.isOpen = false
		}
		if isNamespace { // the dependents of a definition's objects may still follow
			h.finish(*burst)
			delete(h.current, d.group)
		}
	}
}

// groupOf returns the group for an object's deletion. If the object's definition or owner is being deleted, the deletion joins their
// group. Otherwise, it is grouped by namespace or resource.
func (h *history) groupOf(key stored.Key, lineage stored.Lineage) string {
	definition := h.current["definition "+key.Resource]
	switch {
	case key.Resource == "namespaces":
		return "namespace " + key.Name
	case key.Resource == definitions:
		return "definition " + key.Name
	case definition != nil && definition.isOpen:
		return definition.group
	}
	for _, owner := range lineage.Owners {
		if group := h.cascades[owner]; h.current[group] != nil {
			return group
		}
	}
	if key.Namespace == "" {
		return "resource " + key.Resource
	}
	return "namespace " + key.Namespace
}

// burst returns the deletion that d continues, or else starts one.
func (h *history) burst(d Deletion) *Deletion {
	current := h.current[d.group]
	if current != nil && !current.isOpen && d.LastRevision-current.LastRevision > burstGap {
		h.finish(*current)
		current = nil
	}
	if current == nil {
		h.closeOldBursts(d.LastRevision)
		h.current[d.group] = &d
		return &d
	}
	current.LastRevision = d.LastRevision
	if d.BeforeRevision < current.BeforeRevision && !current.isOpen {
		current.BeforeRevision = d.BeforeRevision
		current.Time = d.Time
	}
	return current
}

// closeOldBursts limits the memory for a history with many groups.
func (h *history) closeOldBursts(revision int64) {
	const maxGroups = 10_000
	if len(h.current) < maxGroups {
		return
	}
	for group, d := range h.current {
		if !d.isOpen && revision-d.LastRevision > burstGap {
			h.finish(*d)
			delete(h.current, group)
		}
	}
}

func (h *history) finish(d Deletion) {
	if h.finished = append(h.finished, d); len(h.finished) > 100*maxDeletions {
		h.prune()
	}
}

// prune keeps the most important deletions: namespaces and definitions, then the largest, then the latest.
func (h *history) prune() {
	rank := func(d Deletion) int {
		if d.DeletesNamespace() || d.Definition != "" {
			return 0
		}
		return 1
	}
	slices.SortFunc(h.finished, func(a, b Deletion) int {
		return cmp.Or(rank(a)-rank(b), b.Keys-a.Keys, cmp.Compare(b.BeforeRevision, a.BeforeRevision))
	})
	h.omitted += max(len(h.finished)-maxDeletions, 0)
	h.finished = h.finished[:min(len(h.finished), maxDeletions)]
}

// commonPrefix returns the common prefix of two keys. It does not end within a UTF-8 character.
func commonPrefix(a, b string) string {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	if n == len(a) || !utf8.ValidString(a) {
		return a[:n]
	}
	for !utf8.RuneStart(a[n]) {
		n--
	}
	return a[:n]
}
