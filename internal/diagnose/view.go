package diagnose

import (
	"cmp"
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/probe"
)

// view is one account of the cluster's membership.
type view struct {
	cluster  identity.ClusterID
	list     []probe.Listed
	revision int64
	quorum   bool
	running  bool // a running member has given it
}

func viewOf(r probe.Response) view {
	return view{cluster: r.Cluster, list: r.List, revision: r.Revision, quorum: r.Quorum, running: true}
}

// agrees reports whether two views describe the same cluster. The cluster ID is not enough: a member that restarts without its data and
// with only itself in --initial-cluster, as kubeadm's first node does, gets its old IDs again.
func (v view) agrees(other view) bool {
	if v.cluster != other.cluster && v.cluster != 0 && other.cluster != 0 {
		return false
	}
	if len(v.list) == 0 || len(other.list) == 0 { // a learner does not serve its list
		return true
	}
	common := 0
	for _, entry := range v.list {
		if other.lists(entry.ID) {
			common++
		}
	}
	return common >= min(2, max(len(v.list), len(other.list)))
}

func (v view) lists(id uint64) bool {
	return slices.ContainsFunc(v.list, func(entry probe.Listed) bool { return entry.ID == id })
}

// reference returns the view that describes the user's cluster. If the members form several clusters, that is the one with the longest
// member list. If no member list is known, it is the zero value.
func (f Facts) reference() view {
	var views []view
	for _, url := range slices.Sorted(maps.Keys(f.Responses)) {
		if r := f.Responses[url]; r.Err == nil && len(r.List) > 0 && f.isMeant(r) {
			views = append(views, viewOf(r))
		}
	}
	if h := f.Host; h != nil && (len(f.URLs) == 0 || h.knows(f.URLs)) {
		stored := view{cluster: h.Data.Cluster, list: h.Data.List, revision: h.Data.Revision}
		supersedes := func(v view) bool { return v.quorum && len(v.list) > 1 }
		if len(stored.list) > 0 && !slices.ContainsFunc(views, supersedes) {
			views = append(views, stored)
		}
		if len(views) == 0 {
			return view{cluster: h.Data.Cluster, list: h.Configured}
		}
	}
	if len(views) == 0 {
		return view{}
	}
	largest := slices.MaxFunc(views, func(a, b view) int {
		return cmp.Or(cmp.Compare(len(a.list), len(b.list)), compareBool(a.quorum, b.quorum), cmp.Compare(a.revision, b.revision))
	})
	// Within one cluster, a member with quorum has the current list.
	return slices.MaxFunc(slices.DeleteFunc(views, func(v view) bool { return !v.agrees(largest) }), func(a, b view) int {
		return cmp.Or(compareBool(a.quorum, b.quorum), compareBool(a.running, b.running), cmp.Compare(a.revision, b.revision))
	})
}

// isMeant reports whether a response can come from the cluster that the user means. An address in an outdated list may belong to an
// unrelated cluster by now.
func (f Facts) isMeant(r probe.Response) bool {
	if len(f.URLs) > 0 || f.Host == nil || r.Cluster == f.Host.Data.Cluster {
		return true
	}
	isOwn := slices.Contains(f.Host.ClientURLs, r.ClientURL)
	return isOwn || !f.Host.Data.HasWAL || slices.ContainsFunc(r.List, f.Host.isAt)
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
