package harness

import (
	"context"
	"time"
)

var errNotDelaying = Unsupported("this runtime cannot add network latency between members")

// Delay delays the traffic on connections to the member's peer port by a random duration between minDelay and maxDelay, until the next
// call. Passing zero for both removes the delay. It returns an error wrapping ErrUnsupported if the runtime cannot add latency.
func (m *Member) Delay(ctx context.Context, minDelay, maxDelay time.Duration) error {
	node, ok := m.node.(Delaying)
	if !ok {
		return m.wrap("add network latency to", errNotDelaying)
	}
	return m.wrap("add network latency to", node.Delay(ctx, minDelay, maxDelay))
}

// Delayed returns the number of transmissions that were delayed since the last call to Delay.
func (m *Member) Delayed(ctx context.Context) (int, error) {
	node, ok := m.node.(Delaying)
	if !ok {
		return 0, m.wrap("count delayed traffic on", errNotDelaying)
	}
	count, err := node.Delayed(ctx)
	return count, m.wrap("count delayed traffic on", err)
}
