package external

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"net/url"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// A discovery returns the statuses of the given URLs, extended by those of the advertised client URLs. If a member responds at several
// URLs, the first one is used.
type discovery func(ctx context.Context, living fetch.Living, given []fetch.MemberStatus) []fetch.MemberStatus

// discoverByID implements discovery. It trusts an advertised URL if the expected member ID and cluster ID respond there, and checks this
// before it sends a password.
func discoverByID(ctx context.Context, living fetch.Living, given []fetch.MemberStatus) []fetch.MemberStatus {
	from := listSource(given)
	var urls []string
	for _, m := range from.List {
		if !answers(given, m) {
			urls = append(urls, reachable(m.ClientURLs, living.Endpoints)...)
		}
	}
	advertised := screen(ctx, living, urls, func(url string) (fetch.MemberStatus, bool) {
		if living.Login == (harness.Login{}) {
			return fetch.MemberStatus{}, true
		}
		status := identify(ctx, living, url)
		return status, status.Cluster == from.Cluster && advertises(from.List, status)
	})
	for i, status := range advertised {
		if status.Fault == "" && !advertises(from.List, status) {
			advertised[i] = unexpected(status)
		}
	}
	return append(given, advertised...)
}

// survey returns the status of the members at the given URLs and of the other members in their member list. It returns the statuses
// together with an error, too.
func survey(ctx context.Context, living fetch.Living, discover discovery) (members []fetch.MemberStatus, err error) {
	members, err = living.Survey(ctx)
	if err != nil {
		return oncePerMember(members), err
	}
	list := listSource(members).List
	members = oncePerMember(discover(ctx, living, members))
	for _, m := range list {
		silent := fetch.MemberStatus{Fault: "the member list has no client URL that leads to it from here"}
		members = slices.DeleteFunc(members, func(v fetch.MemberStatus) bool {
			if v.Fault == "" || !slices.Contains(m.ClientURLs, v.Endpoint) {
				return false
			}
			silent = v
			return true
		})
		if !answers(members, m) {
			silent.Name, silent.Member, silent.Learner = nameOf(m), identity.MemberID(m.ID), m.IsLearner
			members = append(members, silent)
		}
	}
	slices.SortStableFunc(members, func(a, b fetch.MemberStatus) int { return cmp.Compare(a.Name, b.Name) })
	return members, fetch.CheckOne(members)
}

// listSource returns the first status that includes a member list, or the zero value.
func listSource(members []fetch.MemberStatus) fetch.MemberStatus {
	for _, m := range members {
		if m.List != nil {
			return m
		}
	}
	return fetch.MemberStatus{}
}

func answers(members []fetch.MemberStatus, m *pb.Member) bool {
	return slices.ContainsFunc(members, func(v fetch.MemberStatus) bool { return v.Fault == "" && v.Member == identity.MemberID(m.ID) })
}

// oncePerMember removes further endpoints of a member that answered at one.
func oncePerMember(all []fetch.MemberStatus) (once []fetch.MemberStatus) {
	for _, v := range all {
		if v.Fault != "" || !slices.ContainsFunc(once, func(seen fetch.MemberStatus) bool {
			return seen.Fault == "" && seen.Member == v.Member && seen.Cluster == v.Cluster && seen.Published() == v.Published()
		}) {
			once = append(once, v)
		}
	}
	return once
}

// connected returns the members with which an answering member has a connection, from the metrics; nil if none tells.
func (c *Cluster) connected(ctx context.Context) (all map[identity.MemberID]bool) {
	for _, m := range c.Members {
		if m.Fault != "" {
			continue
		}
		links, err := c.Links(ctx, m)
		if err != nil {
			continue // it has no metrics at this address
		}
		if all == nil {
			all = map[identity.MemberID]bool{}
		}
		maps.Copy(all, links)
	}
	return all
}

// seen describes the members for the judge and the report.
func seen(members []fetch.MemberStatus, backup recovery.Source) (all []verify.MemberStatus) {
	for _, m := range members {
		all = append(all, verify.MemberStatus{
			Name: cmp.Or(m.Name, m.Endpoint), Endpoint: m.Endpoint, Fault: m.Fault, Cluster: m.Cluster, Member: m.Member, Leader: m.Leader,
			Revision: m.Revision, Applied: m.Applied, Version: m.Version, Learner: m.Learner, Alarms: memberstatus.Alarms(m.Errors),
			InBackup: slices.Contains(backup.MemberIDs(), m.Member),
		})
	}
	return all
}

// nameOf returns the name of a member for people.
func nameOf(m *pb.Member) string {
	switch {
	case m.Name != "":
		return m.Name
	case len(m.PeerURLs) > 0:
		return m.PeerURLs[0]
	}
	return identity.MemberID(m.ID).String()
}

// reachable returns the URLs of a member that can lead to it from here, and were not asked. One of the machine itself does so only if the
// user has named such a URL.
func reachable(urls, named []string) []string {
	here := slices.ContainsFunc(named, isLocal)
	return slices.DeleteFunc(slices.Clone(urls), func(one string) bool { return isLocal(one) && !here || slices.Contains(named, one) })
}

// isLocal reports whether a URL is of the machine itself, whichever that is.
func isLocal(endpoint string) bool {
	parsed, err := url.Parse(endpoint)
	if err != nil {
		return true
	}
	address, err := netip.ParseAddr(parsed.Hostname())
	return parsed.Hostname() == "localhost" || err == nil && (address.IsLoopback() || address.IsUnspecified())
}
