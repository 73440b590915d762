package diagnose

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/probe"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// cluster holds the facts and the state of each member. Host is nil unless that member belongs to this cluster.
type cluster struct {
	Facts
	view    view
	members members
	// alarms holds the active alarms in etcd's wording, which includes the member that each is for.
	alarms []string
	// isSplit is set if a separate cluster has several members.
	isSplit bool
}

// cluster assigns a state to each member.
func (f Facts) cluster() cluster {
	c := cluster{Facts: f, view: f.reference()}
	for _, entry := range c.view.list {
		c.members = append(c.members, c.observe(entry))
	}
	for i, m := range c.members {
		if !m.is(Serving, Separate, Rejected) && !m.responds() && c.isLinked(m) {
			c.members[i].State = Unreachable
		}
		if m.is(Serving, NoQuorum) {
			c.alarms = append(c.alarms, slices.DeleteFunc(slices.Clone(m.response.Status.Errors), isNotAlarm)...)
		}
	}
	c.addHost()
	c.compareData()
	for i, m := range c.members {
		if c.isDeclaredLost(m) && m.is(Down, Silent, NotStarted, Stopped, Hung) {
			c.members[i].State = Lost
		}
	}
	slices.SortStableFunc(c.members, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	return c
}

func isNotAlarm(statusError string) bool { return !strings.Contains(statusError, "alarm:") }

func (c cluster) hasAlarm(kind string) bool {
	return slices.Contains(memberstatus.Alarms(c.alarms), kind)
}

func (c cluster) isDeclaredLost(m Member) bool {
	return slices.Contains(c.Lost, m.Name) || slices.Contains(c.Lost, m.ID.String())
}

// observe returns what the network reveals about an entry of the member list.
func (c *cluster) observe(entry probe.Listed) Member {
	id := identity.MemberID(entry.ID)
	m := Member{Name: cmp.Or(entry.Name, id.String()), ID: id, PeerURLs: entry.PeerURLs, Learner: entry.Learner}
	m.unstarted = entry.Name == "" || c.view.running && len(entry.ClientURLs) == 0
	peer := c.responseAt(entry.PeerURLs)
	client := c.clientResponse(entry, peer)
	m.ClientURL = client.ClientURL
	if m.ClientURL == "" && len(entry.ClientURLs) > 0 {
		m.ClientURL = entry.ClientURLs[0]
	}
	seen := peer
	if client.Err == nil {
		seen = client
		m.response = client
		m.Revision = client.Revision
	}
	switch {
	case seen.Err == nil && !viewOf(seen).agrees(c.view):
		m.State = Separate
		m.Detail = fmt.Sprintf("it runs in cluster %s, which lists %s", seen.Cluster, count(len(seen.List), "member"))
		c.isSplit = c.isSplit || len(seen.List) > 1
	case hasExpired(client.Err), isRejection(client.Err) && c.acceptsCredentials(func(r probe.Response) string { return r.ClientURL }):
		m.State = Rejected
		m.Detail = reason(client.Err)
	case hasExpired(peer.Err), isRejection(peer.Err) && c.acceptsCredentials(func(r probe.Response) string { return r.PeerURL }):
		m.State = Rejected
		m.Detail = "at its peer URL: " + reason(peer.Err)
	case client.Quorum || entry.Learner && client.Status.Leader != 0:
		m.State = Serving
		m.Leader = client.Err == nil && client.Status.Leader == id
	case isRejection(client.Err):
		m.State = Unreachable
		m.Detail = reason(client.Err)
	case seen.Err == nil || errors.Is(client.Err, fetch.ErrLogin):
		m.State = NoQuorum
	case m.unstarted:
		m.State = NotStarted
	case errors.Is(peer.Err, syscall.ECONNREFUSED):
		m.State = Down
	default:
		m.State = Silent
	}
	return m
}

// responseAt returns the most informative response from the URLs.
func (f Facts) responseAt(urls []string) probe.Response {
	best := probe.Response{Err: probe.ErrSilent}
	for _, url := range urls {
		if r, asked := f.Responses[url]; asked && best.Err != nil && (r.Err == nil || errors.Is(best.Err, probe.ErrSilent)) {
			best = r
		}
	}
	return best
}

// clientResponse returns a member's response from a client URL. That may be a URL that the user has specified. An advertised URL may lead
// to a different member, for example if every member advertises localhost.
func (c cluster) clientResponse(entry probe.Listed, peer probe.Response) probe.Response {
	for _, url := range slices.Concat(c.URLs, entry.ClientURLs, slices.Sorted(maps.Keys(c.Responses))) {
		r := c.Responses[url]
		isMember := r.Self.ID == entry.ID && (peer.Err != nil || r.Cluster == peer.Cluster)
		if r.Status.Endpoint != "" && (isMember || overlap(r.Self.PeerURLs, entry.PeerURLs)) {
			return r
		}
	}
	r := c.responseAt(entry.ClientURLs)
	isShared := slices.ContainsFunc(c.view.list, func(other probe.Listed) bool {
		return other.ID != entry.ID && overlap(other.ClientURLs, entry.ClientURLs)
	})
	if r.Err == nil || isShared {
		return probe.Response{Err: probe.ErrSilent}
	}
	return r
}

// acceptsCredentials reports whether any member has accepted our certificate and presented one that we trust, at the kind of URL that url
// returns. Only then is a rejection the member's fault rather than ours.
func (f Facts) acceptsCredentials(url func(probe.Response) string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f.Responses)), func(r probe.Response) bool {
		return strings.HasPrefix(url(r), "https://")
	})
}

func isRejection(err error) bool {
	return err != nil && !errors.Is(err, probe.ErrSilent) && !errors.Is(err, fetch.ErrLogin)
}

func hasExpired(err error) bool {
	var invalid x509.CertificateInvalidError
	return errors.As(err, &invalid) && invalid.Reason == x509.Expired
}

// isLinked reports whether a member with quorum is connected to m.
func (c cluster) isLinked(m Member) bool {
	return !m.is(Down, NotStarted) &&
		slices.ContainsFunc(c.members, func(other Member) bool { return other.State == Serving && other.response.Links[m.ID] })
}

// addHost refines the state of the member on this host, or forgets that member if it belongs to an unrelated cluster.
func (c *cluster) addHost() {
	h := c.Host
	if h == nil || len(c.members) == 0 {
		return
	}
	i := slices.IndexFunc(c.members, func(m Member) bool {
		return overlap(m.PeerURLs, h.PeerURLs) || m.ID == h.Data.Member && m.ID != 0 && c.view.cluster == h.Data.Cluster
	})
	if i < 0 && len(c.URLs) == 0 {
		i = slices.IndexFunc(c.members, func(m Member) bool {
			return m.Name == h.Name || m.responds() && slices.Contains(h.ClientURLs, m.ClientURL)
		})
	}
	wasMember := h.Data.Cluster == c.view.cluster || slices.Contains(c.Lost, h.Name) ||
		slices.ContainsFunc(h.Configured, func(entry probe.Listed) bool {
			return slices.ContainsFunc(c.members, func(m Member) bool { return overlap(m.PeerURLs, entry.PeerURLs) })
		})
	switch {
	case i >= 0:
		m := &c.members[i]
		m.Local = true
		if m.unstarted {
			m.Name = cmp.Or(h.Name, m.Name)
		}
		if h.DataDir != "" && h.Data.Err == nil && m.is(Down, Silent, NotStarted, Unreachable) {
			m.State, m.Detail = c.stateOfData(*m)
			m.Revision = h.Data.Revision
		}
	case wasMember && h.Name != "" && h.DataDir != "" && len(h.PeerURLs) > 0:
		c.members = append(c.members, Member{Name: h.Name, PeerURLs: h.PeerURLs, Local: true, State: Removed})
	default:
		c.Host = nil
	}
}

// stateOfData returns the state of the member on this host, which does not respond.
func (c *cluster) stateOfData(m Member) (state State, detail string) {
	d := c.Host.Data
	isOther := d.Member != 0 && m.ID != 0 && (d.Member != m.ID || d.Cluster != c.view.cluster && c.view.cluster != 0)
	switch {
	case d.Locked && m.State == Unreachable && m.Detail != "": // it has rejected us; on its own host, silence is not the network's fault
		return Unreachable, m.Detail
	case d.Locked:
		return Hung, ""
	case m.unstarted && (isOther || !d.HasWAL):
		return NotStarted, ""
	case !d.HasWAL && !d.HasDB:
		return NoData, "its data directory has no database and no WAL"
	case !d.HasWAL:
		return NoData, "it has no WAL"
	case isOther:
		c.isSplit = c.isSplit || d.Cluster != c.view.cluster && len(d.List) > 1
		return NoData, fmt.Sprintf("its data belongs to member %s of cluster %s", d.Member, d.Cluster)
	case !d.HasDB:
		return Corrupt, "it has a WAL but no database"
	case d.Damage != "":
		return Corrupt, d.Damage
	case len(d.List) == 1 && len(c.view.list) > 1 && !m.unstarted && !c.hasOnlyGrown():
		return NoData, "its data belongs to a separate cluster of one member"
	case c.view.quorum && d.Revision > c.view.revision && c.view.revision > 0:
		return Ahead, fmt.Sprintf("the members with quorum are at revision %d", c.view.revision)
	}
	return Stopped, ""
}

// hasOnlyGrown reports whether the other members were added but never started, so that a database may not list them yet.
func (c cluster) hasOnlyGrown() bool {
	return len(c.members.where(func(m Member) bool { return !m.unstarted })) == 1
}

// compareData marks the members whose data differs from the majority's. Without hashes, it relies on a CORRUPT alarm.
func (c *cluster) compareData() {
	for i := range c.members {
		m := &c.members[i]
		own, compared := c.Hashes[m.ID]
		others := c.members.where(func(other Member) bool {
			hash, found := c.Hashes[other.ID]
			return found && hash != own
		})
		isOutvoted := slices.ContainsFunc(others, func(other Member) bool {
			return len(others.where(func(o Member) bool { return c.Hashes[o.ID] == c.Hashes[other.ID] })) >= c.members.majority()
		})
		isAhead := m.response.Status.Settled && !slices.ContainsFunc(others, func(other Member) bool { return other.Revision >= m.Revision })
		isAccused := slices.ContainsFunc(c.alarms, func(alarm string) bool {
			return slices.Contains(strings.Fields(alarm), fmt.Sprintf("memberID:%d", uint64(m.ID))) && strings.Contains(alarm, "CORRUPT")
		})
		switch {
		case !m.is(Serving, NoQuorum):
		case compared && isOutvoted && isAhead:
			m.State = Ahead
			m.Detail = "its data differs from the majority's"
		case compared && isOutvoted:
			m.State = Corrupt
			m.Detail = "its data differs from the majority's"
		case isAccused && (!compared || len(c.Hashes) < 2):
			m.State = Corrupt
			m.Detail = "etcd has raised a CORRUPT alarm for it"
		}
	}
}

// reason returns the text of an error from package probe without its sentinel.
func reason(err error) string {
	lines := strings.Split(err.Error(), "\n")
	return strings.TrimPrefix(lines[len(lines)-1], "read running cluster: ")
}
