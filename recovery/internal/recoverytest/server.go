// Package recoverytest has a real etcd in this process, backups of it, and what there is to compare them with. Only tests import it.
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
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// Context ends with the test, and after two minutes at the latest.
func Context(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// Server is one etcd of this process.
type Server struct {
	Dir    string
	Client *clientv3.Client
	Stop   func() // may be called again
	etcd   *embed.Etcd
}

// Start starts an etcd, with changed settings if there are any. A name and a peer URL of a restored layout may be given; then initial is
// its cluster.
func Start(t *testing.T, dir string, seat harness.Seat, initial string, changes ...func(*embed.Config)) *Server {
	t.Helper()
	config := embed.NewConfig()
	config.Dir, config.Name, config.LogLevel, config.UnsafeNoFsync = dir, seat.Name, "fatal", true
	peer := testURL(t, seat.PeerURL)
	config.ListenPeerUrls, config.AdvertisePeerUrls = []url.URL{peer}, []url.URL{peer}
	client := testURL(t, "http://"+FreeAddress(t))
	config.ListenClientUrls, config.AdvertiseClientUrls = []url.URL{client}, []url.URL{client}
	config.InitialCluster = initial
	apart := filepath.Join(dir, harness.WALName)
	if _, err := os.Stat(apart); err == nil {
		config.WalDir = apart
	}
	for _, change := range changes {
		change(config)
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

// AwaitReady waits until it serves.
func (s *Server) AwaitReady(t *testing.T, ctx context.Context) {
	t.Helper()
	select {
	case <-s.etcd.Server.ReadyNotify():
	case <-ctx.Done():
		t.Fatal("etcd is not ready: ", ctx.Err())
	}
}

// StartSingle starts a cluster of one and returns it with its layout.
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

// Layout has this many members, on addresses that are free.
func Layout(t *testing.T, size int) harness.Layout {
	t.Helper()
	layout := harness.Layout{Token: "etcd-cluster"}
	for i := range size {
		seat := harness.Seat{Name: fmt.Sprintf("m%d", i+1), PeerURL: "http://" + FreeAddress(t)}
		layout.Seats = append(layout.Seats, seat)
	}
	return layout
}

// FreeAddress is one of this machine that nobody listens on.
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
