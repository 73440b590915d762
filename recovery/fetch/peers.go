package fetch

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// activePeer matches the metric for an active peer connection (server/etcdserver/api/rafthttp/metrics.go, activePeers).
var activePeer = regexp.MustCompile(`(?m)^etcd_network_active_peers\{Local="(?P<local>[0-9a-f]+)",Remote="(?P<remote>[0-9a-f]+)"\} [1-9]`)

// maxMetricsBytes limits the size of a metrics response. A busy member returns a few hundred KiB.
const maxMetricsBytes = 16 << 20

// Links returns the IDs of the peers that the member is currently connected to, according to its metrics.
func (l Living) Links(ctx context.Context, member MemberStatus) (map[identity.MemberID]bool, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, fmt.Errorf("%w within %s", ErrUnreachable, requestTimeout))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, member.Endpoint+"/metrics", nil)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	client := http.Client{
		Transport:     &http.Transport{TLSClientConfig: l.tlsConfig(member.Endpoint), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // contact only this endpoint
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("read metrics from %s: %s", member.Endpoint, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetricsBytes))
	if err != nil {
		return nil, fmt.Errorf("read metrics from %s: %w", member.Endpoint, err)
	}
	peers := map[identity.MemberID]bool{}
	for _, match := range activePeer.FindAllStringSubmatch(string(text), -1) {
		local, _ := strconv.ParseUint(match[activePeer.SubexpIndex("local")], 16, 64) // the pattern matches only hexadecimal digits
		remote, _ := strconv.ParseUint(match[activePeer.SubexpIndex("remote")], 16, 64)
		if identity.MemberID(local) == member.Member {
			peers[identity.MemberID(remote)] = true
		}
	}
	return peers, nil
}
