package harness_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// A layout determines the members' bootstrap flags and IDs before anything is started.
func ExampleNewLayout() {
	layout, err := harness.NewLayout(harness.HostPlaces{}, 3, "original")
	if err != nil {
		log.Fatal(err)
	}
	restored := layout
	restored.Token = identity.FreshToken()

	fmt.Println(layout.InitialCluster())
	fmt.Println("quorum:", harness.QuorumOf(len(layout.Seats)))
	fmt.Println("same cluster ID after a restore:", restored.ClusterID() == layout.ClusterID())
	// Output:
	// m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
	// quorum: 2
	// same cluster ID after a restore: false
}

// This function starts a three-member cluster, kills one member and writes a key through another. The runtime comes from host.Open.
func ExamplePrepare() {
	_ = func(ctx context.Context, runtime harness.Runtime, dir string) (err error) {
		run, err := harness.NewRun(harness.RunConfig{
			StateDir: filepath.Join(dir, "state"),
			WorkDir:  filepath.Join(dir, "work"),
			Runtime:  runtime.Name(),
			Engine:   harness.EngineOf(runtime),
		})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, run.Close(false)) }()
		site, err := runtime.Open(ctx, run)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, site.Close(ctx, false)) }()

		layout, err := harness.NewLayout(site, 3, identity.FreshToken())
		if err != nil {
			return err
		}
		cluster, err := harness.Prepare(ctx, site, harness.ClusterSpec{Layout: layout})
		if err != nil {
			return err
		}
		if err := cluster.Start(ctx); err != nil {
			return err
		}
		if err := cluster.AwaitReady(ctx, time.Minute); err != nil {
			return err
		}

		members := cluster.Members()
		if _, err := members[0].Kill(ctx); err != nil {
			return err
		}
		client, err := members[1].Dial(ctx, harness.Patient)
		if err != nil {
			return err
		}
		_, err = client.Put(ctx, "key", "value")
		return errors.Join(err, client.Close())
	}
}
