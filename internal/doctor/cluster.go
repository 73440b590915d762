package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/host"
)

// clusterWithin bounds all questions to a Kubernetes cluster. It may have to pull images first.
const clusterWithin = 3 * time.Minute

// examineCluster connects to the Kubernetes cluster, and starts a pod there to ask etcd for its version.
func examineCluster(ctx context.Context, cfg host.Config) []Finding {
	ctx, cancel := context.WithTimeout(ctx, clusterWithin)
	defer cancel()
	cluster := Finding{What: "Kubernetes cluster", State: Yes, Means: "this user may run tests there"}
	etcd := Finding{What: "etcd", State: Yes, Means: "members can run"}
	opened, err := host.Open(ctx, cfg)
	if err != nil {
		cluster.State, cluster.Seen, cluster.Means, cluster.Fatal = No, oneLine(err), "nothing can run with --runtime kube", true
		return []Finding{cluster}
	}
	defer opened.Close() //nolint:errcheck // nothing is lost by closing
	cluster.Seen = "it answers at " + opened.Engine().Host
	prepared, err := opened.Prepare(ctx, "")
	if err != nil {
		etcd.State, etcd.Seen, etcd.Means, etcd.Fatal = No, oneLine(err), "nothing can run with --runtime kube", true
		return []Finding{cluster, etcd}
	}
	cluster.Seen = prepared.Engine + " answers at " + opened.Engine().Host
	etcd.Seen = fmt.Sprintf("a pod ran etcd %s from %s", prepared.Version, prepared.Origin)
	return []Finding{cluster, etcd}
}
