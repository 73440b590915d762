// Deltatool is an example of a backup tool that keeps running and saves deltas.
//
//	deltatool save DIR      saves a snapshot in DIR, and then every later revision
//	deltatool restore DIR   restores them as a cluster of one
//
// It reads the remaining settings from the DRILL_* variables.
package main

import (
	"context"
	"errors"
	"log"
	"net/url"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	clientsnapshot "go.etcd.io/etcd/client/v3/snapshot"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/docs/examples/recovery/deltas"
)

func main() {
	commands := map[string]func(context.Context, string) error{"save": save, "restore": restore}
	if len(os.Args) != 3 || commands[os.Args[1]] == nil {
		log.Fatal("usage: deltatool save|restore DIR")
	}
	if err := commands[os.Args[1]](context.Background(), os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

// save returns only after an error.
func save(ctx context.Context, dir string) (err error) {
	config := clientConfig(os.Getenv("DRILL_ENDPOINTS"))
	if ca := os.Getenv("DRILL_CACERT"); ca != "" {
		files := transport.TLSInfo{TrustedCAFile: ca, CertFile: os.Getenv("DRILL_CERT"), KeyFile: os.Getenv("DRILL_KEY")}
		if config.TLS, err = files.ClientConfig(); err != nil {
			return err
		}
	}
	client, err := clientv3.New(config) //nolint:forbidigo // a backup tool uses etcd's own client
	if err != nil {
		return err
	}
	if err := deltas.Record(ctx, client, dir); err != nil {
		return err
	}
	if _, err := clientsnapshot.SaveWithVersion(ctx, zap.NewNop(), config, filepath.Join(dir, "etcd.db")); err != nil {
		return err
	}
	<-client.Ctx().Done()
	return errors.New("the recording has stopped")
}

func clientConfig(endpoint string) clientv3.Config {
	return clientv3.Config{
		Endpoints: []string{endpoint},
		Username:  os.Getenv("DRILL_USER"),
		Password:  os.Getenv("DRILL_PASSWORD"),
		Logger:    zap.NewNop(),
	}
}

// restore restores the snapshot, and then applies the deltas in an etcd that only this program can find.
func restore(ctx context.Context, dir string) error {
	tool := snapshot.NewV3(zap.NewNop())
	config := snapshot.RestoreConfig{
		SnapshotPath:        filepath.Join(dir, "etcd.db"),
		OutputDataDir:       os.Getenv("DRILL_DATA_DIR"),
		OutputWALDir:        os.Getenv("DRILL_WAL_DIR"),
		Name:                os.Getenv("DRILL_NAME"),
		PeerURLs:            []string{os.Getenv("DRILL_PEER_URL")},
		InitialCluster:      os.Getenv("DRILL_NAME") + "=" + os.Getenv("DRILL_PEER_URL"),
		InitialClusterToken: os.Getenv("DRILL_TOKEN"),
	}
	status, err := tool.Status(config.SnapshotPath)
	if err != nil {
		return err
	}
	revisions, err := deltas.Read(dir, status.Revision)
	if err != nil {
		return err
	}
	if len(revisions) == 0 {
		return tool.Restore(config)
	}
	temporary := config
	temporary.OutputDataDir += ".temporary"
	temporary.OutputWALDir = ""
	if err := tool.Restore(temporary); err != nil {
		return err
	}
	if err := apply(ctx, temporary.OutputDataDir, revisions); err != nil {
		return err
	}
	// Restoring that database again leaves none of the temporary etcd's log and settings.
	config.SnapshotPath = filepath.Join(temporary.OutputDataDir, "member", "snap", "db")
	config.SkipHashCheck = true
	return errors.Join(tool.Restore(config), os.RemoveAll(temporary.OutputDataDir))
}

// apply runs etcd on a data directory until it has the revisions.
func apply(ctx context.Context, dataDir string, revisions []deltas.Revision) error {
	config := embed.NewConfig()
	config.Dir = dataDir
	config.ListenPeerUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls = config.ListenPeerUrls
	config.MaxTxnOps = 10_000
	config.UnsafeNoFsync = true // the result is copied
	config.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	member, err := embed.StartEtcd(config)
	if err != nil {
		return err
	}
	defer member.Close()
	<-member.Server.ReadyNotify()
	client, err := clientv3.New(clientConfig(member.Clients[0].Addr().String())) //nolint:forbidigo // as in save
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // every request has completed
	for _, revision := range revisions {
		if err := revision.Apply(ctx, client); err != nil {
			return err
		}
	}
	return nil
}
