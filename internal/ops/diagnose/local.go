package diagnose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// occupied returns the addresses of the member on this host at which an etcd responds that does not use the member's files.
func (f Facts) occupied() (urls []string) {
	h := f.Host
	if !f.meansHost() || !h.HasAllSettings || !h.isAtRest() {
		return nil
	}
	isAtPeerURL := f.responseAt(h.PeerURLs).Err == nil
	for _, url := range slices.Concat(h.PeerURLs, h.ClientURLs) {
		// A client URL alone may be shared with the other members.
		r, asked := f.Responses[url]
		if responds := asked && r.Err == nil; responds && (isAtPeerURL || !viewOf(r).agrees(h.stored())) {
			urls = append(urls, url)
		}
	}
	return urls
}

// withoutServers returns the responses as they would be if the servers at some URLs were not running.
func withoutServers(responses map[string]probe.Response, urls []string) map[string]probe.Response {
	remaining := maps.Clone(responses)
	for url, r := range responses {
		if r.Err == nil && overlap(urls, slices.Concat([]string{url}, r.Self.PeerURLs, r.Self.ClientURLs)) {
			remaining[url] = probe.Response{Err: fmt.Errorf("%w: %w", probe.ErrSilent, syscall.ECONNREFUSED)}
		}
	}
	return remaining
}

// addHost refines the state of the member on this host, or forgets that member if it belongs to an unrelated cluster.
func (c *cluster) addHost() {
	if c.Host == nil || len(c.members) == 0 {
		return
	}
	c.nameEmptyDirectory()
	h := c.Host
	own := c.ownResponse()
	i := c.findHost()
	hasSuccessor := i >= 0 && c.isSuccessor(c.members[i])
	switch {
	case i >= 0 && !hasSuccessor:
		m := &c.members[i]
		m.Local = true
		if m.unstarted && h.Name != "" {
			m.Name = h.Name
			m.nameless = false
		}
		if h.hasSeenFiles() && !m.hasMisjoined() && m.is(Down, Silent, NotStarted, Unreachable, Unchecked) {
			m.State, m.Detail = c.stateOfData(*m)
			m.Revision = h.Data.Holds.Revision
		}
		answersPeers := own.Err == nil && viewOf(own).agrees(c.view)
		lacksLeader := func() bool { return c.hasMoved() || !c.members.hasQuorum() }
		if m.is(Hung) && answersPeers && lacksLeader() { // it serves clients once it has a leader
			m.State = NoQuorum
			m.Revision = own.Revision
			m.running = true
		}
	case errors.Is(h.Data.Err, errStalled): // only the files could show that this host's member has been removed
	case hasSuccessor || !c.wasMember() || !h.canJoin():
		c.hasOtherFiles = h.FilesOnly || len(c.URLs) == 0 && h.DataDir != ""
		c.hasUnnamedFiles = h.isUnnamed()
		if c.hasOtherFiles && h.isMissingFrom(c.view) {
			c.formerMember = h.Data.Member
		}
		c.Host = nil
	case own.Err == nil && !viewOf(own).agrees(c.view):
		c.members = append(c.members, c.outsider(h.Name, h.PeerURLs, own))
		c.members[len(c.members)-1].Local = true
	default:
		removed := Member{Name: h.Name, PeerURLs: h.PeerURLs, Local: true, State: Removed, Revision: h.Data.Holds.Revision, unlisted: true}
		c.members = append(c.members, removed)
	}
}

// isSuccessor reports whether a member runs at this host's address, although the files here belong to one that is no longer listed.
func (c cluster) isSuccessor(m Member) bool {
	return m.running && c.Host.isAtRest() && c.Host.isMissingFrom(c.view)
}

// wasMember reports whether the files, the settings or the user connect the member on this host with this cluster.
func (c cluster) wasMember() bool {
	h := c.Host
	isBeingReplaced := slices.Contains(c.Lost, h.Name) || h.Data.JoinsAs != ""
	listsMember := slices.ContainsFunc(h.Configured, func(entry probe.Listed) bool {
		return c.view.listsAddress(entry.PeerURLs) || c.members.has(func(m Member) bool { return c.respondsAt(m, entry.PeerURLs) })
	})
	return h.Data.Cluster == c.view.cluster || isBeingReplaced || listsMember
}

// canJoin reports whether enough is known about the member to add it to a cluster.
func (h Host) canJoin() bool { return h.Name != "" && h.DataDir != "" && len(h.PeerURLs) > 0 }

// isUnnamed reports whether only a directory was specified, and nothing in it shows which member it belongs to.
func (h Host) isUnnamed() bool {
	hasIdentity := len(h.PeerURLs) > 0 || h.Data.Member != 0
	return h.FilesOnly && !hasIdentity && !h.Data.Locked
}

// nameEmptyDirectory assigns such a directory to the member that the user has declared lost, if there is only one.
func (c *cluster) nameEmptyDirectory() {
	declared := c.members.where(func(m Member) bool { return c.isDeclaredLost(m) && !m.running && !m.nameless })
	if c.Host.isUnnamed() && len(declared) == 1 && !c.view.partial {
		named := *c.Host
		named.Name = declared[0].Name
		named.PeerURLs = declared[0].PeerURLs
		c.Host = &named
	}
}

// askForName returns the steps with which the user says whose directory was specified.
func (c cluster) askForName() (steps []Step) {
	for _, m := range c.members.where(func(m Member) bool { return c.hasUnnamedFiles && !m.running && !m.nameless }) {
		steps = append(steps, Step{
			Text:        fmt.Sprintf("Nothing in --data-dir shows whose directory it is. If the path is right, and it belongs to %s:", m.Name),
			Script:      c.diagnose(c.URLs, c.Flags, c.ClientFlags, lostFlag([]string{c.wordFor(m)})),
			Alternative: true,
		})
	}
	return steps
}

// respondsAt reports whether a member of a cluster of one responds at one of the peer URLs, which its member list may lack.
func (c cluster) respondsAt(m Member, peerURLs []string) bool {
	r := c.responseAt(peerURLs)
	isClusterOfOne := r.Err == nil && len(r.List) == 1
	return isClusterOfOne && m.is(Serving) && viewOf(r).agrees(c.view)
}

// findHost returns the index of the member on this host, or -1. An entry with this host's peer URL comes first, because the files may have
// been copied from a different member; stateOfData then compares the IDs.
func (c cluster) findHost() int {
	h := c.Host
	own := c.ownView()
	isOwnCluster := own.agrees(c.view)
	// Only one of the members that were started with the same defaults can be in the list.
	isElsewhere := func(m Member) bool { return !isOwnCluster && m.is(Serving) }
	hasOwnID := func(m Member) bool { return m.ID != 0 && (m.ID == h.Data.Member || m.ID == own.owner()) }
	respondsHere := func(m Member) bool { return m.responds() && slices.Contains(h.ClientURLs, m.ClientURL) }
	mayUseName := c.meansHost() && !h.isMissingFrom(c.view)
	for _, matches := range []func(Member) bool{
		func(m Member) bool { return overlap(m.PeerURLs, h.PeerURLs) },
		func(m Member) bool { return isOwnCluster && own.cluster == c.view.cluster && hasOwnID(m) },
		func(m Member) bool { return len(c.URLs) == 0 && own.running && respondsHere(m) },
		func(m Member) bool { return mayUseName && m.Name == h.Name && !m.running },
		func(Member) bool { return c.view.partial && len(h.Configured) == 0 },
	} {
		if i := slices.IndexFunc(c.members, func(m Member) bool { return matches(m) && !isElsewhere(m) && m.duplicateOf == 0 }); i >= 0 {
			return i
		}
	}
	return -1
}

// stateOfData returns the state of the member on this host, which does not respond.
func (c *cluster) stateOfData(m Member) (state State, detail string) {
	d := c.Host.Data
	isOther := c.belongsToOther(m)
	runsUnreached := d.Locked && m.State == Unreachable
	hasRejectedUs := m.Detail != ""
	lacksURL := c.isOutsidePeerNetwork() && len(c.strangers()) == 0
	switch {
	case runsUnreached && (hasRejectedUs || lacksURL): // otherwise, silence on its own host is not the network's fault
		return Unreachable, m.Detail
	case d.Locked && m.State == Unchecked:
		return Unchecked, "etcd is running on these files"
	case d.Locked:
		return Hung, ""
	case c.isAhead():
		return Ahead, fmt.Sprintf("the members with quorum, which are at revision %d, lack some of its data", c.view.revision)
	case m.unstarted && (isOther || !d.HasWAL):
		return NotStarted, ""
	case !d.HasWAL && !d.Holds.Database:
		return NoData, "its data directory has no usable database and no WAL"
	case !d.HasWAL:
		return NoData, "it has no WAL"
	case isOther:
		isOtherCluster := d.Cluster != c.view.cluster && len(d.List) > 1 && !c.Host.hasStartedEmpty()
		c.isSplit = c.isSplit || isOtherCluster
		return NoData, fmt.Sprintf("its data belongs to member %s of cluster %s", d.Member, cmp.Or(d.Cluster, c.view.cluster))
	case c.hasSeparateFiles():
		return NoData, "its data belongs to a separate cluster of one member"
	case c.Host.hasStartedEmpty() && !m.unstarted:
		return NoData, "it has started without its data"
	case d.IsPristine && c.view.running && !m.unstarted: // a restore with the cluster's token repeats its IDs
		return NoData, "its files have been restored since it last ran in this cluster"
	case !d.HasDB:
		return Corrupt, "it has a WAL but no database"
	case d.Damage != "":
		return Corrupt, d.Damage
	}
	return Stopped, ""
}

// belongsToOther reports whether the WAL on this host has the ID of a different member than m, or that of a different cluster.
func (c cluster) belongsToOther(m Member) bool {
	d := c.Host.Data
	if d.Member == 0 || m.ID == 0 {
		return false
	}
	return d.Member != m.ID || d.Cluster != c.view.cluster && c.view.cluster != 0
}

// hasSeparateFiles reports whether the files on this host are from a different cluster, even if that has the same IDs.
func (c cluster) hasSeparateFiles() bool {
	d := c.Host.Data
	switch stored := c.Host.stored(); {
	case stored.hasOtherID(c.view):
		return true
	case stored.agrees(c.view):
		return false
	case d.Member == 0:
		return true
	}
	// A member that has only begun to copy the log knows only the first member, and the first member may not have stored a new one yet.
	isAlone := len(d.List) == 1 && d.List[0].ID == uint64(d.Member)
	hasOnlyGrown := len(c.members.listed().where(func(m Member) bool { return !m.unstarted })) == 1 && len(c.view.list) > 1
	return isAlone && !hasOnlyGrown
}

// hasOwnFiles reports whether this host has files to recover the cluster from, whether or not its member can start on them.
func (c cluster) hasOwnFiles() bool {
	local := c.members.local()
	switch {
	case !local.Local || !c.Host.hasSeenFiles() || c.Host.hasStartedEmpty():
		return false
	case c.Host.Data.Locked:
		return !local.is(Separate, NoData, NotStarted) || local.is(Separate) && c.members.hasQuorum()
	case c.members.hasQuorum(): // the files matter only if the user prefers them to the cluster
		return c.Host.Data.Holds.Writes
	case c.hasSeparateFiles(), c.view.partial && c.Host.isUnused():
		return false
	}
	return c.Host.Data.HasWAL || c.Host.Data.Holds.Database
}

// hasMoved reports whether the settings of the member on this host specify other peer URLs than the member list does. Once a member has
// data, it needs no advertised peer URL, so a loopback address may be only etcd's default.
func (c cluster) hasMoved() bool {
	local := c.members.local()
	knowsAddress := local.Local && c.Host.HasAllSettings && len(c.Host.PeerURLs) > 0
	if !knowsAddress || overlap(local.PeerURLs, c.Host.PeerURLs) {
		return false
	}
	return !slices.ContainsFunc(c.Host.PeerURLs, probe.IsLoopback) || slices.ContainsFunc(local.PeerURLs, probe.IsLoopback)
}

// ownPeerURLs returns the peer URLs that the member on this host should have in a member list.
func (c cluster) ownPeerURLs() []string {
	if c.hasMoved() {
		return c.Host.PeerURLs
	}
	return c.members.local().PeerURLs
}
