//go:build integration || e2e || kube

package etcdtest

import (
	"net/url"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"
)

// Config returns the configuration of a single-member cluster that listens on free loopback ports and does not sync its files. Its cluster
// ID and member ID depend only on InitialClusterToken.
func Config(name, dir string) *embed.Config {
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	advertised := []url.URL{{Scheme: "http", Host: "127.0.0.1:1"}}
	config := embed.NewConfig()
	config.BcryptCost = 4 // the minimum; at the default cost, a login can time out under the race detector
	config.Name = name
	config.Dir = dir
	config.LogLevel = "fatal"
	config.LogOutputs = []string{"stderr"}
	config.UnsafeNoFsync = true
	config.ListenClientUrls = anyPort
	config.ListenPeerUrls = anyPort
	config.AdvertiseClientUrls = advertised
	config.AdvertisePeerUrls = advertised
	config.InitialCluster = config.InitialClusterFromName(name)
	return config
}

// Start starts a server, which is closed when the test ends. It does not wait for the server, which may need other members to become ready.
func Start(t testing.TB, config *embed.Config) *embed.Etcd {
	t.Helper()
	etcd, err := embed.StartEtcd(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(etcd.Close)
	return etcd
}

// ClientURL waits until the server is ready, and returns the URL on which it serves clients.
func ClientURL(etcd *embed.Etcd) string {
	<-etcd.Server.ReadyNotify()
	return "http://" + etcd.Clients[0].Addr().String()
}
