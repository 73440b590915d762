package diagnose

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// ownerOfAddress returns the member for which the responses at an entry's peer URL count. That is the entry itself, unless several share
// the URL. etcd rejects such a member, but from 3.6 on it lists those that etcdctl 3.4 has left in a database (etcd-io/etcd#20967).
func (c cluster) ownerOfAddress(entry probe.Listed) identity.MemberID {
	sharing := c.view.entriesAt(entry.PeerURLs)
	for _, isOwner := range []func(probe.Listed) bool{
		c.hasIdentifiedItself,
		func(e probe.Listed) bool { return c.Host != nil && uint64(c.Host.Data.Member) == e.ID },
		func(e probe.Listed) bool { return c.responseAt(e.PeerURLs).Err == nil }, // a peer URL does not reveal the ID
	} {
		if i := slices.IndexFunc(sharing, isOwner); i >= 0 {
			return identity.MemberID(sharing[i].ID)
		}
	}
	return identity.MemberID(entry.ID)
}

func (c cluster) hasIdentifiedItself(entry probe.Listed) bool {
	for _, r := range c.Responses {
		if r.Status.Endpoint != "" && r.Self.ID == entry.ID && r.Cluster == c.view.cluster {
			return true
		}
	}
	return false
}

// isProvenDuplicate reports whether a healthy member has identified itself at m's address.
func (c cluster) isProvenDuplicate(m Member) bool {
	return c.members.in(Serving).where(Member.responds).has(func(owner Member) bool { return owner.ID == m.duplicateOf })
}

// describeDuplicates advises on entries of the member list that no host could start.
func (c cluster) describeDuplicates(duplicates members) (string, []Step) {
	listed := len(c.members.listed())
	summary := fmt.Sprintf("The cluster has quorum, but only %d of its %d listed members exist.", listed-len(duplicates), listed)
	return summary, []Step{{Text: "No member needs to be restarted or replaced."}}
}

// duplicateNotes explains such entries whatever the advice is, because removing one is dangerous.
func (c cluster) duplicateNotes() []string {
	if !slices.ContainsFunc(c.view.list, func(entry probe.Listed) bool { return len(c.view.entriesAt(entry.PeerURLs)) > 1 }) {
		return nil
	}
	return []string{"Several listed members have the same peer URL. A restore with etcdctl 3.4 leaves the old members in the database " +
		"(etcd-io/etcd#20967). " + c.leftoverCure() + "."}
}

func (v view) entriesAt(peerURLs []string) []probe.Listed {
	return slices.DeleteFunc(slices.Clone(v.list), func(entry probe.Listed) bool { return !overlap(entry.PeerURLs, peerURLs) })
}
