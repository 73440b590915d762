package interrupt

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// startForced starts etcd in a new cluster, and stops it when it has taken a write.
const startForced = `etcd %s --force-new-cluster --data-dir=%s >/dev/null 2>&1 &
trap 'kill $!; wait' EXIT
for n in $(seq 30); do
  kill -0 $! && etcdctl --command-timeout=2s --endpoints %s put %s written && exit
  sleep 0.1
done
exit 1
`

// Force returns the recovery of a lost cluster with --force-new-cluster, on a copy of this data directory of its only member.
func (f *Finder) Force(cluster Cluster, data string) (r Recovery, err error) {
	if r.Members, err = cluster.members(); err != nil {
		return r, err
	}
	m := &r.Members[0]
	m.Lost = true
	r.Before = func(ctx context.Context, folder string) error {
		return f.shell(ctx, folder, fmt.Sprintf("mkdir %s && cp -a %s %s", m.Name, shell.Path(data), m.Data))
	}
	r.Run = func(ctx context.Context, folder string) error {
		return f.shell(ctx, folder, fmt.Sprintf(startForced, shell.Join(m.Flags...), m.Data, m.ClientURL, canaryKey))
	}
	return r, nil
}
