package diagnose

import (
	"context"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// A certificate is judged only at the URLs in the member list. A member's settings may have others, which no member dials.

// checkPeerIdentity adds the problems of this host's peer certificate, once the member list is known.
func (f *Facts) checkPeerIdentity(ctx context.Context, o Options) {
	local := f.cluster().members.local()
	if !local.Local {
		return
	}
	problems, _ := Begin(ctx, func() []node.Problem { return o.Local.CheckPeerIdentity(local.PeerURLs) })() // none after a timeout
	f.Host.Problems = append(f.Host.Problems, problems...)
}

// hasFailedTLS reports whether a certificate was rejected at a member's URL.
func (c cluster) hasFailedTLS() bool {
	return c.members.has(func(m Member) bool {
		urls := append([]string{m.ClientURL}, m.PeerURLs...)
		return slices.ContainsFunc(urls, func(url string) bool { return isRejection(c.Responses[url].Err) })
	})
}
