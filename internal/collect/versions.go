package collect

import (
	"context"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Versions asks each member of the cluster which etcd it runs. asked is the version that it was started as; empty if that is not known.
// A member that does not answer is left out; other checks report it.
func Versions(ctx context.Context, cluster *harness.Cluster, asked string) (all []verify.MemberVersion) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, m := range cluster.Members() {
		if health, err := m.Health(ctx); err == nil {
			all = append(all, verify.MemberVersion{Member: m.NodeName(), Version: health.Version, Asked: strings.TrimPrefix(asked, "v")})
		}
	}
	return all
}
