package readiness

import (
	"net/url"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// TestClustersOfOneMemberAreToldApart has two members that were restored without --initial-cluster, so that they have the same IDs. Both
// can have the first write, because it was repeated at the next member.
func TestClustersOfOneMemberAreToldApart(t *testing.T) {
	const key = "first-write"
	var started []harness.Started
	for _, name := range []string{"m1", "m2"} {
		config := embed.NewConfig()
		config.Name, config.Dir, config.LogLevel, config.UnsafeNoFsync = name, filepath.Join(t.TempDir(), name), "fatal", true
		anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
		config.ListenClientUrls, config.ListenPeerUrls = anyPort, anyPort
		config.AdvertiseClientUrls, config.AdvertisePeerUrls = anyPort, []url.URL{{Scheme: "http", Host: "127.0.0.1:1"}}
		config.InitialCluster = config.InitialClusterFromName(name)
		etcd, err := embed.StartEtcd(config)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(etcd.Close)
		<-etcd.Server.ReadyNotify()
		endpoint := "http://" + etcd.Clients[0].Addr().String()
		client, err := harness.Dial(endpoint, harness.Access{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Put(t.Context(), key, "x"); err != nil {
			t.Fatal(err)
		}
		if err := client.Close(); err != nil {
			t.Fatal(err)
		}
		started = append(started, harness.Started{Seat: harness.Seat{Name: name}, Endpoint: harness.Endpoint{Client: endpoint}})
	}
	all := harness.Attach(harness.AnyCluster, started, harness.Access{})
	var run verify.ExternalRecovery
	run.Note(Survey(t.Context(), all, key))
	if len(verify.LargestCluster(run.Members)) != 1 || len(run.Apart) != 1 || len(run.Missing) > 0 {
		t.Errorf("with the write: %+v", run)
	}
	if run.Note(Survey(t.Context(), all, "another")); len(run.Missing) != 1 {
		t.Errorf("without it: %+v", run)
	}
}
