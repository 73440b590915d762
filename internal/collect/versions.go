package collect

import (
	"context"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Versions returns the etcd version that each member reports. The requested argument is the version that the members were supposed to run,
// or "" if it is unknown. Members that do not respond are omitted, because other checks report them.
func Versions(ctx context.Context, cluster *harness.Cluster, requested string) (versions []verify.MemberVersion) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, m := range cluster.Members() {
		if health, err := m.Health(ctx); err == nil {
			versions = append(versions, verify.MemberVersion{
				Member:    m.NodeName(),
				Version:   health.Version,
				Requested: strings.TrimPrefix(requested, "v"),
			})
		}
	}
	return versions
}
