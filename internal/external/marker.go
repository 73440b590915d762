package external

import (
	"context"
	"errors"
	"fmt"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// Marker identifies a cluster by keys that the caller has written to it. IDs are not enough: etcd derives them from the peer URLs and the
// cluster token, so two clusters with the same configuration have the same IDs.
type Marker struct {
	// Prefix is a key prefix that exists only in this cluster.
	Prefix string
	// Known holds one URL for each previously verified member. While the cluster has fewer voting members than Known has URLs, the URLs
	// that it no longer advertises are reported as missing members or as separate clusters.
	Known []string
}

// Inspect describes an externally restored cluster without modifying it. Unlike InspectRestored, it uses an advertised URL only after
// confirming that it leads to the marked cluster.
func (m Marker) Inspect(ctx context.Context, target fetch.Living) (Restored, error) {
	members, err := survey(ctx, target, m.discover)
	return newRestored(ctx, target, recovery.Source{}, members, err)
}

// discover extends the statuses of the user's endpoints with the statuses of the advertised client URLs. It puts the advertised URLs first,
// because a user's endpoint may be a load balancer, which cannot be used to read one particular member.
func (m Marker) discover(ctx context.Context, target fetch.Living, userStatuses []fetch.MemberStatus) []fetch.MemberStatus {
	reference := firstWithMemberList(userStatuses)
	maybeBalanced := len(userStatuses) == 1 && len(reference.List) > 1
	var urls []string
	voters := 0
	for _, member := range reference.List {
		if !member.IsLearner {
			voters++
		}
		if maybeBalanced || !hasResponded(userStatuses, member) {
			urls = append(urls, member.ClientURLs...)
		}
	}
	if voters < len(m.Known) {
		urls = append(urls, m.Known...)
	}
	slices.Sort(urls)
	urls = candidateURLs(slices.Compact(urls), target.Endpoints)
	advertised := surveyAccepted(ctx, target, urls, func(url string) (fetch.MemberStatus, bool) {
		return m.checkURL(ctx, target, reference, url)
	})
	return append(advertised, userStatuses...)
}

// checkURL returns the status of the server at url, and reports whether that server is in the same cluster as the reference member.
func (m Marker) checkURL(
	ctx context.Context, target fetch.Living, reference fetch.MemberStatus, url string,
) (fetch.MemberStatus, bool) {
	status := identify(ctx, target, url)
	known := slices.Contains(m.Known, url)
	switch {
	case status.Fault != "":
		return status, false
	case known && fetch.CheckOne([]fetch.MemberStatus{reference, status}) != nil:
		return status, false // a former member runs as a separate cluster, which the caller detects from this status
	case status.Cluster != reference.Cluster || !advertises(reference.List, status):
		return unexpectedMember(status), false
	case known:
		return status, true
	}
	var err error
	if target.Login != (harness.Login{}) {
		err = m.checkRevision(ctx, target, reference, url)
	}
	if err == nil {
		err = m.checkKeys(ctx, target, status)
	}
	if err != nil {
		return failedStatus(url, fmt.Errorf("cannot confirm that %s leads to this cluster: %w", url, err)), false
	}
	return status, true
}

// checkRevision returns an error unless the revision of the server at url is consistent with the cluster's. Reading the marker keys needs a
// login, and this check avoids sending the password to an unrelated cluster. A real member catches up with the revision of an earlier
// linearizable read, and never exceeds the revision of a later one.
func (m Marker) checkRevision(ctx context.Context, target fetch.Living, reference fetch.MemberStatus, url string) error {
	access := harness.Access{
		Cluster: reference.Cluster,
		TLS:     target.TLS,
		Login:   target.Login,
	}
	client, err := harness.DialContext(ctx, reference.Endpoint, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	before, err := m.countKeys(ctx, client)
	if err != nil {
		return err
	}
	var revision int64
	caughtUp := await.Condition{Name: fmt.Sprintf("revision %d", before.Header.Revision), Timeout: requestTimeout}
	err = await.Until(ctx, caughtUp, func(ctx context.Context) error {
		revision = identify(ctx, target, url).Revision
		if revision < before.Header.Revision {
			return fmt.Errorf("the server is at revision %d", revision)
		}
		return nil
	})
	if err != nil {
		return err
	}
	after, err := m.countKeys(ctx, client)
	if err == nil && revision > after.Header.Revision {
		return fmt.Errorf("the server is at revision %d, but the cluster is at revision %d", revision, after.Header.Revision)
	}
	return err
}

// checkKeys returns an error unless the member has the marker keys.
func (m Marker) checkKeys(ctx context.Context, target fetch.Living, member fetch.MemberStatus) error {
	access := harness.Access{
		Cluster: member.Cluster,
		Member:  member.Member,
		TLS:     target.TLS,
		Login:   target.Login,
	}
	client, err := harness.DialContext(ctx, member.Endpoint, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	response, err := m.countKeys(ctx, client, clientv3.WithSerializable())
	if err == nil && response.Count == 0 {
		return errors.New("the server does not have the keys that were written to the cluster")
	}
	return err
}

// countKeys counts the marker keys.
func (m Marker) countKeys(ctx context.Context, client *clientv3.Client, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.Get(ctx, m.Prefix, append(opts, clientv3.WithPrefix(), clientv3.WithCountOnly())...)
}
