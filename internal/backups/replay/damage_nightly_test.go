//go:build integration && nightly

package replay

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// TestRandomDamageOfLiveFiles is like TestRandomDamage, but records new clusters and starts etcd on their damaged files.
func TestRandomDamageOfLiveFiles(t *testing.T) {
	t.Parallel()
	first, last := etcdtest.Seeds(t)
	clusters := recordClusters(t, t.TempDir())
	var unknown atomic.Uint64
	t.Cleanup(func() {
		t.Logf("for %d of %d seeds, it is unknown whether etcd would start", unknown.Load(), last-first+1)
		// A small sample often exceeds the limit by chance.
		isRepresentative := last-first+1 >= 200
		if isRepresentative && unknown.Load() > (last-first+1)/10 {
			t.Error("that is more than one in ten")
		}
	})
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			o := clusters.damage(t, seed)
			o.checkReplay(t, appliedBy(t, seed))
			if isUnknown := o.checkStart(t, etcdStarts); isUnknown {
				unknown.Add(1)
			}
		})
	}
}

// appliedBy returns options with which the etcd that has written the files also applies the entries, for half of the seeds.
func appliedBy(t *testing.T, seed uint64) (options Options) {
	path := os.Getenv(etcdEnv)
	if path == "" || seed/4%2 == 0 {
		return options
	}
	text, err := subprocess.Output(t.Context(), nil, path, "--version")
	check(t, err)
	options.Etcd = Etcd{Etcd: path, Etcdutl: linked.Etcd().Program}
	options.Etcd.Version, err = release.ParseVersion(text)
	check(t, err)
	return options
}
