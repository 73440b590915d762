package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/election"
)

// stopTimeout is how long a member may take to exit during an upgrade or after a failed start.
const stopTimeout = 30 * time.Second

// Upgrade stops a member of the running cluster and restarts it on the same data with a different etcd build, as in a rolling upgrade or
// downgrade. It returns a new Cluster with the replaced member and leaves c unchanged. The generation distinguishes the new node from the
// old one.
func (c *Cluster) Upgrade(ctx context.Context, name, etcd string, generation int) (*Cluster, error) {
	kept, err := c.Keep(name)
	if err != nil {
		return nil, fmt.Errorf("upgrade %s: %w", name, err)
	}
	old := kept.Members[name]
	if _, err := old.Stop(ctx, election.Allow(stopTimeout, old.ElectionTimeout())); err != nil {
		return nil, fmt.Errorf("upgrade %s: %w", name, err)
	}
	spec := c.spec
	spec.Kept = kept
	spec.Disks = nil
	spec.Etcd = etcd
	spec.Generation = generation
	member, err := prepareMember(ctx, c.site, spec, old.seat)
	if err != nil {
		return nil, fmt.Errorf("upgrade %s: %w", name, err)
	}
	upgraded := *c
	upgraded.members = slices.Clone(c.members)
	upgraded.members[slices.Index(c.members, old)] = member
	return &upgraded, member.Start(ctx)
}
