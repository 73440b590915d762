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

// activePeer is a line of etcd's metrics (server/etcdserver/api/rafthttp/metrics.go, activePeers).
var activePeer = regexp.MustCompile(`(?m)^etcd_network_active_peers\{Local="([0-9a-f]+)",Remote="([0-9a-f]+)"\} [1-9]`)

// maxMetrics bounds the size of the metrics. Those of a busy member have some hundred KiB.
const maxMetrics = 16 << 20

// Links returns the members with which this one has a connection now, from its metrics.
func (l Living) Links(ctx context.Context, of MemberStatus) (map[identity.MemberID]bool, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, askWithin, fmt.Errorf("%w within %s", ErrUnreachable, askWithin))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, of.Endpoint+"/metrics", nil)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	client := http.Client{
		Transport:     &http.Transport{TLSClientConfig: l.settings(of.Endpoint), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // it is asked and no other
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close() //nolint:errcheck // reading is all that was wanted
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("read metrics of %s: %s", of.Endpoint, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetrics))
	if err != nil {
		return nil, fmt.Errorf("read metrics of %s: %w", of.Endpoint, err)
	}
	links := map[identity.MemberID]bool{}
	for _, line := range activePeer.FindAllStringSubmatch(string(text), -1) {
		local, _ := strconv.ParseUint(line[1], 16, 64) // 0 is no member
		remote, _ := strconv.ParseUint(line[2], 16, 64)
		if identity.MemberID(local) == of.Member {
			links[identity.MemberID(remote)] = true
		}
	}
	return links, nil
}
