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
	// Known lists one URL for each member that was verified earlier. While the cluster has fewer voting members than that, the URLs that
	// it no longer advertises are reported as missing members or as separate clusters.
	Known []string
}

// LookAt is like the function LookAt, but uses an advertised URL only if it provably leads to the marked cluster.
func (k Marker) LookAt(ctx context.Context, living fetch.Living) (Restored, error) {
	members, err := survey(ctx, living, k.discover)
	return describe(ctx, living, recovery.Source{}, members, err)
}

// discover implements discovery. It puts the advertised URLs first, because a given URL may be a load balancer, which cannot be used to
// read one particular member.
func (k Marker) discover(ctx context.Context, living fetch.Living, given []fetch.MemberStatus) []fetch.MemberStatus {
	from := listSource(given)
	maybeBalanced := len(given) == 1 && len(from.List) > 1
	var urls []string
	voters := 0
	for _, m := range from.List {
		if !m.IsLearner {
			voters++
		}
		if maybeBalanced || !answers(given, m) {
			urls = append(urls, m.ClientURLs...)
		}
	}
	if voters < len(k.Known) {
		urls = append(urls, k.Known...)
	}
	slices.Sort(urls)
	advertised := screen(ctx, living, reachable(slices.Compact(urls), living.Endpoints), func(url string) (fetch.MemberStatus, bool) {
		return k.check(ctx, living, from, url)
	})
	return append(advertised, given...)
}

// check reports whether url leads to a member of the same cluster as from.
func (k Marker) check(ctx context.Context, living fetch.Living, from fetch.MemberStatus, url string) (fetch.MemberStatus, bool) {
	status := identify(ctx, living, url)
	known := slices.Contains(k.Known, url)
	switch {
	case status.Fault != "":
		return status, false
	case known && fetch.CheckOne([]fetch.MemberStatus{from, status}) != nil:
		return status, false // a former member runs as a separate cluster, which survey reports
	case status.Cluster != from.Cluster || !advertises(from.List, status):
		return unexpected(status), false
	case known:
		return status, true
	}
	var err error
	if living.Login != (harness.Login{}) {
		err = k.checkRevision(ctx, living, from, url)
	}
	if err == nil {
		err = k.checkKeys(ctx, living, status)
	}
	if err != nil {
		return failed(url, fmt.Errorf("cannot confirm that %s leads to this cluster: %w", url, err)), false
	}
	return status, true
}

// checkRevision is the strongest check that needs no login at url: a member's revision reaches that of an earlier linearizable read, and
// never exceeds that of a later one.
func (k Marker) checkRevision(ctx context.Context, living fetch.Living, from fetch.MemberStatus, url string) error {
	access := harness.Access{
		Cluster: from.Cluster,
		TLS:     living.TLS,
		Login:   living.Login,
	}
	client, err := harness.DialContext(ctx, from.Endpoint, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	before, err := k.count(ctx, client)
	if err != nil {
		return err
	}
	var revision int64
	caughtUp := await.Condition{Name: fmt.Sprintf("revision %d", before.Header.Revision), Timeout: requestTimeout}
	err = await.Until(ctx, caughtUp, func(ctx context.Context) error {
		if revision = identify(ctx, living, url).Revision; revision < before.Header.Revision {
			return fmt.Errorf("the server is at revision %d", revision)
		}
		return nil
	})
	if err != nil {
		return err
	}
	after, err := k.count(ctx, client)
	if err == nil && revision > after.Header.Revision {
		return fmt.Errorf("the server is at revision %d, but the cluster is at revision %d", revision, after.Header.Revision)
	}
	return err
}

// checkKeys requires the member to have the marker keys.
func (k Marker) checkKeys(ctx context.Context, living fetch.Living, member fetch.MemberStatus) error {
	access := harness.Access{
		Cluster: member.Cluster,
		Member:  member.Member,
		TLS:     living.TLS,
		Login:   living.Login,
	}
	client, err := harness.DialContext(ctx, member.Endpoint, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	response, err := k.count(ctx, client, clientv3.WithSerializable())
	if err == nil && response.Count == 0 {
		return errors.New("the server does not have the keys that were written to the cluster")
	}
	return err
}

// count counts the marker keys.
func (k Marker) count(ctx context.Context, client *clientv3.Client, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.Get(ctx, k.Prefix, append(opts, clientv3.WithPrefix(), clientv3.WithCountOnly())...)
}
