package restore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

const (
	// probeTimeout limits each request to a member.
	probeTimeout = 5 * time.Second
	// sampleKeys is the number of keys that are read from a running member to compare its history with the backup's.
	sampleKeys = 64
	// maxPeerResponse limits the size of a response from a peer URL.
	maxPeerResponse = 1 << 20
)

// Credentials are used to read from running members. A nil TLS configuration means that the user has specified no certificates.
type Credentials struct {
	Client *tls.Config
	Peer   *tls.Config // the default is Client
	Login  harness.Login
}

// access returns the settings for a client that accepts responses only from the given cluster. It does not log in, which needs quorum.
func (c Credentials) access(clientURL string, cluster identity.ClusterID) harness.Access {
	access := harness.Access{Cluster: cluster, Direct: true}
	if strings.HasPrefix(clientURL, "https://") {
		access.TLS = cmp.Or(c.Client, &tls.Config{MinVersion: tls.VersionTLS12}).Clone()
	}
	return access
}

// loginFor returns the login to use at URLs that come from a backup or a member list. It is empty unless TLS verifies the servers.
func (c Credentials) loginFor(urls ...string) harness.Login {
	if slices.ContainsFunc(urls, func(url string) bool { return !strings.HasPrefix(url, "https://") }) {
		return harness.Login{}
	}
	return c.Login
}

// listed is an entry of a running member's member list, in the format of its peer API.
type listed struct {
	ID       uint64   `json:"id"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peerURLs"`
	// ClientURLs is empty until the member has run in a cluster with quorum, because a member publishes them through Raft.
	ClientURLs []string `json:"clientURLs"`
	Learner    bool     `json:"isLearner"`
}

// sighting is what a running member has revealed about itself.
type sighting struct {
	cluster identity.ClusterID
	self    listed
	list    []listed
	peerURL string // where it responded; empty if it responded only at its client URL

	clientURL string // empty if it does not serve clients, or not at a URL that works from here
	quorum    bool   // it has served a linearizable read
	revision  int64  // 0 if unknown
	// sample holds the latest write to each of its first sampleKeys keys. It is empty if they could not be read.
	sample []offline.Put

	lineage lineage // otherCluster until survey.classify or survey.expecting sets it
}

// name returns the member's name and address for use in messages.
func (s sighting) name() string {
	return strings.TrimSpace(s.self.Name + " (" + cmp.Or(s.peerURL, s.clientURL) + ")")
}

// isAt reports whether the member has one of the peer URLs.
func (s sighting) isAt(peerURLs []string) bool {
	return slices.Contains(peerURLs, s.peerURL) || overlap(s.self.PeerURLs, peerURLs)
}

// sharesMember reports whether the member's cluster has a member ID in common with a database.
func (s sighting) sharesMember(database recovery.Source) bool {
	inDatabase := func(entry listed) bool { return slices.Contains(database.MemberIDs(), identity.MemberID(entry.ID)) }
	return inDatabase(s.self) || slices.ContainsFunc(s.list, inDatabase)
}

// neverHadQuorum reports whether the member is still waiting for its cluster's first quorum.
func (s sighting) neverHadQuorum() bool {
	published := func(entry listed) bool { return len(entry.ClientURLs) > 0 }
	return s.clientURL == "" && len(s.list) > 0 && !slices.ContainsFunc(s.list, published)
}

// errSilent means that nothing responds at a URL.
var errSilent = errors.New("no response")

// probePeer identifies the member at a peer URL. Unlike the client API, the peer API needs no login, and it is served before the member has
// ever had a leader (servePeers in etcd's server/embed/etcd.go).
func (c Credentials) probePeer(ctx context.Context, peerURL string) (sighting, error) {
	s := sighting{peerURL: peerURL}
	header, err := c.getPeer(ctx, peerURL, "/members", "", &s.list)
	if err != nil {
		return sighting{}, err
	}
	if err := s.cluster.UnmarshalText([]byte(header.Get("X-Etcd-Cluster-ID"))); err != nil {
		return sighting{}, fmt.Errorf("read cluster ID: %w", err)
	}
	if i := slices.IndexFunc(s.list, func(m listed) bool { return slices.Contains(m.PeerURLs, peerURL) }); i >= 0 {
		s.self = s.list[i]
	}
	return s, nil
}

// peerRevision returns the revision of the member at a peer URL, or 0 if it does not respond. The member hashes its data for this request,
// so use it only if the client API is unavailable.
func (c Credentials) peerRevision(ctx context.Context, peerURL string) int64 {
	var response struct {
		Header struct {
			Revision int64 `json:"revision"`
		} `json:"header"`
	}
	_, _ = c.getPeer(ctx, peerURL, "/members/hashkv", "{}", &response) // the revision remains unknown
	return response.Header.Revision
}

// getPeer decodes the response to a GET request into result. If there is no response in time, the error is errSilent.
func (c Credentials) getPeer(ctx context.Context, peerURL, path, body string, result any) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, peerURL+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	// Without certificates, accept any server, as etcd does with --peer-auto-tls. The request contains no secrets.
	config := cmp.Or(c.Peer, c.Client, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}) //nolint:gosec // see above
	client := http.Client{
		Transport:     &http.Transport{TLSClientConfig: config.Clone(), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if opErr := new(net.OpError); err != nil && (ctx.Err() != nil || errors.As(err, &opErr) && opErr.Op == "dial") {
		return nil, errSilent
	}
	if err != nil {
		return nil, errors.Unwrap(err) // without the *url.Error, which repeats the URL
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("unexpected response %s", response.Status)
	}
	return response.Header, json.NewDecoder(io.LimitReader(response.Body, maxPeerResponse)).Decode(result)
}

// probeClient identifies the member at a client URL. If nothing responds there, the error is errSilent.
func (c Credentials) probeClient(ctx context.Context, clientURL string) (sighting, error) {
	statuses, err := fetch.Living{Endpoints: []string{clientURL}, TLS: c.Client, Login: c.loginFor(clientURL)}.Survey(ctx)
	if errors.Is(err, fetch.ErrUnreachable) {
		return sighting{}, errSilent
	}
	if err != nil {
		return sighting{}, err
	}
	status := statuses[0]
	s := sighting{cluster: status.Cluster, self: listed{ID: uint64(status.Member), ClientURLs: []string{clientURL}}, clientURL: clientURL}
	for _, m := range status.List {
		entry := listed{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, Learner: m.IsLearner}
		s.list = append(s.list, entry)
		if m.ID == s.self.ID {
			s.self = entry
		}
	}
	return s, nil
}

// readData fills in what the member's client API reveals: whether it has quorum, its revision and a sample of its keys.
func (c Credentials) readData(ctx context.Context, s *sighting, clientURLs []string) {
	for _, clientURL := range clientURLs {
		if c.readDataAt(ctx, s, clientURL) == nil {
			s.clientURL = clientURL
			return
		}
	}
}

// readDataAt is readData for one URL. It fails if the member does not respond there.
func (c Credentials) readDataAt(ctx context.Context, s *sighting, clientURL string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout) // for the two reads below
	defer cancel()
	if err := checkListening(ctx, clientURL); err != nil {
		return err
	}
	access := c.access(clientURL, s.cluster)
	access.Member = identity.MemberID(s.self.ID)
	client, err := harness.DialContext(ctx, clientURL, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	get := func(opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		return client.Get(ctx, "\x00", opts...)
	}
	sample, err := get(clientv3.WithSerializable(), clientv3.WithFromKey(), clientv3.WithLimit(sampleKeys))
	if err != nil && !isDenied(err) {
		return err
	}
	if err == nil {
		s.revision = sample.Header.Revision
		for _, kv := range sample.Kvs {
			s.sample = append(s.sample, offline.Put{Revision: kv.ModRevision, Key: kv.Key, Digest: sha256.Sum256(kv.Value)})
		}
	}
	// A member reports its former leader until the election timeout, so only a linearizable read proves quorum. etcd checks permissions
	// after it has confirmed the read index with a quorum (Range in server/etcdserver/v3_server.go), so a denial proves it too.
	ctx = clientv3.WithRequireLeader(ctx)
	current, err := get()
	s.quorum = err == nil || isDenied(err)
	if err == nil {
		s.revision = current.Header.Revision
	}
	return nil
}

// isDenied reports whether etcd has rejected a request because authentication is enabled.
func isDenied(err error) bool {
	return errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrPermissionDenied)
}

// checkListening returns an error unless the URL's port accepts connections. etcd's client would keep retrying instead.
func checkListening(ctx context.Context, rawURL string) error {
	parsed, err := url.Parse(rawURL)
	if err != nil {
		return err
	}
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", parsed.Host)
	if err != nil {
		return err
	}
	return conn.Close()
}
