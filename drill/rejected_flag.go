package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
)

// rejectedFlag returns an error that quotes etcd if a member has exited because of a flag, and nil otherwise. Once a cluster has been
// ready, only the flags of Spec.EtcdFlags count: a build that rejects the flags of a recovery has failed that recovery.
func (d *Drill) rejectedFlag(ctx context.Context, wasReady bool) error {
	for _, cluster := range d.clusters {
		for _, m := range cluster.Members() {
			rejection := flagErrorOf(ctx, m)
			isRejected := func(setting string) bool {
				name, _, _ := strings.Cut(setting, "=")
				return strings.Contains(rejection+":", " -"+name+":")
			}
			switch {
			case slices.ContainsFunc(strings.Fields(d.spec.EtcdFlags), isRejected):
				return fmt.Errorf("etcd rejected a flag on %s: %s. Correct the flag, or select a build that has it", m.Name(), rejection)
			case rejection != "" && !wasReady:
				return fmt.Errorf("etcd rejected a flag on %s: %s", m.Name(), rejection)
			}
		}
	}
	return nil
}

// flagErrorOf returns "" if the member has rejected no flag, or if its log cannot be read.
func flagErrorOf(ctx context.Context, m *harness.Member) string {
	log, err := m.Logs(ctx)
	if err != nil {
		return ""
	}
	defer log.Close() //nolint:errcheck // read-only
	return exitcause.FlagError(log)
}
