//go:build integration || e2e || kube

package recoverytest

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// Server is an in-process etcd server.
type Server struct {
	Dir    string
	Client *clientv3.Client
	Stop   func() // safe to call more than once
	etcd   *embed.Etcd
}

// Start starts an etcd server on dir with the seat's name and peer URL. initialCluster is its --initial-cluster value, and options can
// modify its configuration.
func Start(t *testing.T, dir string, seat harness.Seat, initialCluster string, options ...func(*embed.Config)) *Server {
	t.Helper()
	config := etcdtest.Config(seat.Name, dir)
	peer := testURL(t, seat.PeerURL)
	config.ListenPeerUrls = []url.URL{peer}
	config.AdvertisePeerUrls = []url.URL{peer}
	client := testURL(t, "http://"+FreeAddress(t))
	config.ListenClientUrls = []url.URL{client}
	config.AdvertiseClientUrls = []url.URL{client}
	config.InitialCluster = initialCluster
	walDir := filepath.Join(dir, harness.WALName)
	if _, err := os.Stat(walDir); err == nil {
		config.WalDir = walDir
	}
	for _, option := range options {
		option(config)
	}
	etcd, err := embed.StartEtcd(config)
	Check(t, err)
	connection, err := harness.Dial(client.String(), harness.Access{})
	Check(t, err)
	stop := sync.OnceFunc(func() {
		_ = connection.Close()
		etcd.Close()
	})
	t.Cleanup(stop)
	return &Server{Dir: dir, Client: connection, Stop: stop, etcd: etcd}
}

// AwaitReady waits until the server is ready to serve requests.
func (s *Server) AwaitReady(t *testing.T, ctx context.Context) {
	t.Helper()
	select {
	case <-s.etcd.Server.ReadyNotify():
	case <-ctx.Done():
		t.Fatal("etcd is not ready: ", ctx.Err())
	}
}

// StartSingle starts a single-member cluster and returns it with its layout.
func StartSingle(t *testing.T, ctx context.Context) (*Server, harness.Layout) {
	t.Helper()
	layout := Layout(t, 1)
	server := Start(t, t.TempDir(), layout.Seats[0], layout.InitialCluster())
	server.AwaitReady(t, ctx)
	Check(t, await.Until(ctx, await.Condition{Name: "the storage version"}, func(context.Context) error {
		if schema.ReadStorageVersion(server.etcd.Server.Backend().ReadTx()) == nil {
			return errors.New("etcd writes it up to 4 s after it is ready")
		}
		return nil
	}))
	return server, layout
}

// Layout returns a layout of the given size with free loopback addresses.
func Layout(t *testing.T, size int) harness.Layout {
	t.Helper()
	layout := harness.Layout{Token: "etcd-cluster"}
	for i := range size {
		seat := harness.Seat{Name: fmt.Sprintf("m%d", i+1), PeerURL: "http://" + FreeAddress(t)}
		layout.Seats = append(layout.Seats, seat)
	}
	return layout
}

// FreeAddress returns an unused loopback address.
func FreeAddress(t *testing.T) string {
	t.Helper()
	address, err := loopback.FreeAddress(t.Context())
	Check(t, err)
	return address
}

func testURL(t *testing.T, text string) url.URL {
	t.Helper()
	parsed, err := url.Parse(text)
	Check(t, err)
	return *parsed
}
