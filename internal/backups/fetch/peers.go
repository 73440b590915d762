package fetch

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/metrics"
)

// Links returns the IDs of the peers that the member is currently connected to, according to its metrics.
func (l Living) Links(ctx context.Context, member MemberStatus) (map[identity.MemberID]bool, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, fmt.Errorf("%w within %s", ErrUnreachable, requestTimeout))
	defer cancel()
	sample, err := metrics.Read(ctx, l.Dialer, member.Endpoint, l.tlsConfig(member.Endpoint))
	if err != nil {
		return nil, err
	}
	return metrics.Peers(sample, member.Member), nil
}
