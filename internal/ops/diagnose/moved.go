package diagnose

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// This file handles members that listen at other addresses than those in the member list, which cannot be updated without quorum. Such a
// member serves no clients after a restart, and its peer API does not reveal its own ID, so only this host's settings lead to it.

// movedTimeout limits the requests to addresses that only the settings have. They may be outdated, so silence is likely.
const movedTimeout = 1500 * time.Millisecond

// addMoved looks for the missing members of a cluster without quorum at the addresses in this host's settings.
func (f *Facts) addMoved(ctx context.Context, o Options) {
	c := f.cluster()
	if c.Host == nil || c.members.hasQuorum() {
		return
	}
	var urls []string
	for _, m := range c.members.where(func(m Member) bool { return !m.running }) {
		if !m.Local {
			urls = append(urls, c.configuredURLs(m)...)
		} else if c.Host.Data.Locked {
			urls = append(urls, c.Host.ListenURLs...)
		}
	}
	shortCtx, cancel := context.WithTimeout(ctx, movedTimeout)
	defer cancel()
	var waits []func() (probe.Response, bool)
	for _, url := range f.unasked(urls) {
		waits = append(waits, Begin(shortCtx, func() (r probe.Response) {
			r.Sighting, r.Err = o.Credentials.IdentifyPeer(shortCtx, url)
			return r
		}))
	}
	var peerURLs, clientURLs []string
	for _, wait := range waits {
		if r, ok := wait(); ok && r.Err == nil && r.Cluster == c.view.cluster {
			f.Responses[r.PeerURL] = r
			for _, entry := range r.List {
				peerURLs = append(peerURLs, entry.PeerURLs...)
				clientURLs = append(clientURLs, entry.ClientURLs...)
			}
		}
	}
	// Their list may be newer than this host's, and lead to members with quorum.
	f.addResponses(o.Credentials.Explore(ctx, f.unasked(peerURLs), f.unasked(clientURLs)))
}

// configuredURLs returns the peer URLs that this host's settings have for a member's name, unless they are in the member list.
func (c cluster) configuredURLs(m Member) []string {
	for _, entry := range c.Host.Configured {
		if entry.Name == m.Name && !c.view.listsAddress(entry.PeerURLs) && !c.Host.isAt(entry) {
			return entry.PeerURLs
		}
	}
	return nil
}

// markMoved records the members on other hosts that respond only at the address in this host's settings. They keep their states, because
// no other member can reach them.
func (c *cluster) markMoved() {
	if c.Host == nil || c.members.hasQuorum() {
		return
	}
	for i := range c.members {
		m := &c.members[i]
		r := c.responseAt(c.configuredURLs(*m))
		isMissing := !m.Local && m.is(Down, Silent)
		isInCluster := func() bool { return r.Err == nil && viewOf(r).agrees(c.view) && !isWaiting(r) }
		if isMissing && isInCluster() {
			m.movedTo = r.PeerURL
			m.Revision = r.Revision
			m.Detail = fmt.Sprintf("it responds at %s, which is not in the member list", r.PeerURL)
		}
	}
}

func (m Member) respondsElsewhere() bool { return m.movedTo != "" }

// hasNewAddresses reports whether any member is known to have a different address than the member list says.
func (c cluster) hasNewAddresses() bool {
	return c.hasMoved() || c.members.has(Member.respondsElsewhere)
}

// newPeerURLs returns the new peer URLs of a member on a different host, or nil. Unless the member responds there, the settings count only
// if they also have this host's new address.
func (c cluster) newPeerURLs(m Member) []string {
	isUpdated := c.hasMoved() && slices.ContainsFunc(c.Host.Configured, c.Host.isAt)
	if isUnseen := !m.Local && !m.answersPeers; m.respondsElsewhere() || isUpdated && isUnseen {
		return c.configuredURLs(m)
	}
	return nil
}

// restoreMoved returns the alternative for a cluster without quorum whose members may all have new addresses.
func (c cluster) restoreMoved(unseen members) []Step {
	if c.members.hasQuorum() || !c.hasNewAddresses() {
		return nil
	}
	return []Step{{
		Text: "Without quorum, the member list cannot be updated. If all members have new addresses, give one host its old address back, " +
			"or restore the cluster with the new addresses. To restore it, take the archives from host to host, and on the last host run:",
		Script:      c.diagnoseHere(unseen),
		Alternative: true,
	}}
}
