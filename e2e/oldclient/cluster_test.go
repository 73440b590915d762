package app

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/fixture"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ../fixture_test.go expects the tests whose names start with TestFails to fail, at the lines that have a "want" comment.

func config(etcd *fixture.Cluster) clientv3.Config {
	return clientv3.Config{Endpoints: etcd.Endpoints(), TLS: etcd.TLS(), Username: etcd.User, Password: etcd.Password}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// catchUp writes a key until the application's watch delivers it.
func catchUp(t *testing.T, app *App, key string) {
	t.Helper()
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for app.Get(key) == "" {
		must(t, app.Set(key, "seen"))
		<-ticker.C
	}
}

func expectFreshCache(t *testing.T, restore string) {
	t.Parallel()
	etcd := fixture.Start(t, "--members=1")
	app := Start(config(etcd))
	defer app.Stop()
	must(t, app.Set("route", "old"))
	etcd.Do("backup: nightly")
	must(t, app.Set("route", "lost"))
	catchUp(t, app, "before")
	etcd.Do("wipe: all")
	etcd.Do(restore)
	catchUp(t, app, "after")
	if got := app.Get("route"); got != "old" {
		t.Errorf("stale cache: the route is %q", got) // want stale cache: the route is "lost"
	}
}

func TestCacheWithBump(t *testing.T) {
	expectFreshCache(t, "restore: {name: nightly, bump: 1000000000}")
}

func TestFailsWithoutBump(t *testing.T) { expectFreshCache(t, "restore: nightly") }

func TestFourInParallel(t *testing.T) {
	var started sync.WaitGroup
	for _, flag := range []string{"--members=1", "--members=3", "--tls", "--auth"} {
		flag := flag
		started.Add(1)
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			etcd := func() *fixture.Cluster {
				defer started.Done()
				return fixture.Start(t, "--members=1", flag)
			}()
			started.Wait() // all four clusters run at the same time
			if secure := flag == "--tls" || flag == "--auth"; secure != (etcd.TLS() != nil) || (flag == "--auth") != (etcd.Password != "") {
				t.Errorf("got the TLS configuration %v and the password %q", etcd.TLS(), etcd.Password)
			}
			client, err := clientv3.New(config(etcd))
			must(t, err)
			defer client.Close()
			_, err = client.Put(context.Background(), "/owner/"+flag, "")
			must(t, err)
			etcd.Do("backup: same-name")
			etcd.Do("wipe: all")
			etcd.Do("restore: same-name")
			got, err := client.Get(context.Background(), "/owner/", clientv3.WithPrefix())
			must(t, err)
			if len(got.Kvs) != 1 || string(got.Kvs[0].Key) != "/owner/"+flag {
				t.Errorf("got %v, want only this test's key", got.Kvs)
			}
			etcd.Finish()
			if _, err := os.Stat(etcd.KeyFile); err == nil {
				t.Errorf("%s was left behind", etcd.KeyFile)
			}
		})
	}
}

func TestFailsAtAMistypedStep(t *testing.T) {
	t.Parallel()
	etcd := fixture.Start(t, "--members=1")
	etcd.Do("kil: m1") // want Did you mean kill
}

func TestFailsAtAStep(t *testing.T) {
	t.Parallel()
	etcd := fixture.Start(t, "--members=1")
	etcd.Do("expect: no-writes") // want no-writes
}

func TestFailsInItsCleanup(t *testing.T) {
	t.Parallel()
	etcd := fixture.Start(t, "--members=1") // want verify the cluster
	client, err := clientv3.New(config(etcd))
	must(t, err)
	defer client.Close()
	_, err = client.UserAdd(context.Background(), "root", "unknown to etcd-drill")
	must(t, err)
	_, err = client.UserGrantRole(context.Background(), "root", "root")
	must(t, err)
	_, err = client.AuthEnable(context.Background())
	must(t, err)
}

func TestFailsAtAnUnknownFlag(t *testing.T) {
	fixture.Start(t, "--tsl") // want unknown flag: --tsl
}
