//go:build integration

package memberfiles

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
)

// envOldEtcd is the path of an etcd 3.4 binary that has its etcdctl next to it. That release cannot be built from the module proxy.
const envOldEtcd = "E2E_DAMAGE_ETCD"

// liveCluster is a cluster of processes, whose release can change.
type liveCluster struct {
	t       *testing.T
	members []*liveMember
	version string
	flags   []string
	keys    int64
}

type liveMember struct {
	name, dir, peerURL, clientURL string
	process                       *exec.Cmd
}

func (c *liveCluster) binary(name string) string {
	if c.version == "3.4" {
		if os.Getenv(envOldEtcd) == "" {
			needs.Missing(c.t, "etcd 3.4 in "+envOldEtcd)
		}
		return filepath.Join(filepath.Dir(os.Getenv(envOldEtcd)), name)
	}
	cache, err := userdir.Cache()
	check(c.t, err)
	built, err := release.Build(c.t.Context(), release.Request{Version: c.version, CacheDir: cache})
	check(c.t, err)
	return filepath.Join(filepath.Dir(built.Etcd), name)
}

func (c *liveCluster) newMember() *liveMember {
	url := func() string {
		address, err := loopback.FreeAddress(c.t.Context())
		check(c.t, err)
		return "http://" + address
	}
	dir := c.t.TempDir()
	m := &liveMember{name: "m" + filepath.Base(dir), dir: filepath.Join(dir, "data"), peerURL: url(), clientURL: url()}
	c.t.Cleanup(m.stop)
	c.members = append(c.members, m)
	return m
}

func startCluster(t *testing.T, size int, version string, flags ...string) *liveCluster {
	t.Helper()
	c := &liveCluster{t: t, version: version, flags: flags}
	for range size {
		c.newMember()
	}
	for _, m := range c.members {
		c.start(m)
	}
	c.put(10)
	return c
}

func (c *liveCluster) identityFlags(m *liveMember) []string {
	var pairs []string
	for _, other := range c.members {
		pairs = append(pairs, other.name+"="+other.peerURL)
	}
	return []string{
		"--name", m.name, "--data-dir", m.dir, "--initial-advertise-peer-urls", m.peerURL, "--initial-cluster", strings.Join(pairs, ","),
	}
}

func (c *liveCluster) start(m *liveMember, flags ...string) {
	addresses := []string{"--listen-peer-urls", m.peerURL, "--listen-client-urls", m.clientURL, "--advertise-client-urls", m.clientURL}
	process := exec.CommandContext(c.t.Context(), c.binary("etcd"), slices.Concat(c.identityFlags(m), addresses, c.flags, flags)...)
	check(c.t, process.Start())
	m.process = process
}

func (m *liveMember) stop() {
	if m.process != nil {
		_ = m.process.Process.Signal(syscall.SIGTERM) // it may have exited
		_ = m.process.Wait()                          // etcd exits by raising the signal again
		m.process = nil
	}
}

// request repeats a request until the member accepts it.
func (c *liveCluster) request(m *liveMember, send func(context.Context, *clientv3.Client) error) {
	c.t.Helper()
	condition := await.Condition{Name: m.name + " on etcd " + c.version, Interval: 200 * time.Millisecond, Timeout: time.Minute}
	check(c.t, await.Until(c.t.Context(), condition, func(ctx context.Context) error {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, Logger: zap.NewNop()})
		check(c.t, err)
		defer client.Close() //nolint:errcheck // the request has ended
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		return send(ctx, client)
	}))
}

func (c *liveCluster) put(keys int) {
	for range keys {
		c.keys++
		c.request(c.members[0], func(ctx context.Context, client *clientv3.Client) error {
			_, err := client.Put(ctx, fmt.Sprint("/app/", c.keys), "value")
			return err
		})
	}
}

func (c *liveCluster) requireKeys(m *liveMember) {
	c.t.Helper()
	c.request(m, func(ctx context.Context, client *clientv3.Client) error {
		response, err := client.Get(ctx, "/app/", clientv3.WithPrefix())
		if err == nil && response.Count != c.keys {
			c.t.Errorf("%s has %d keys on etcd %s, want %d", m.name, response.Count, c.version, c.keys)
		}
		return err
	})
}

// roll restarts each member in turn on a release.
func (c *liveCluster) roll(version string, flags ...string) {
	c.t.Helper()
	c.version = version
	c.flags = flags
	for _, m := range c.members {
		m.stop()
		c.start(m)
		c.requireKeys(m)
	}
	for _, m := range c.members {
		check(c.t, await.Until(c.t.Context(), await.Condition{Name: "the cluster version", Timeout: time.Minute}, func(context.Context) error {
			if body := c.get(m, "/version"); !strings.Contains(body, `"etcdcluster":"`+version[:len("3.5")]) {
				return fmt.Errorf("got %s", body)
			}
			return nil
		}))
	}
}

func (c *liveCluster) get(m *liveMember, path string) string {
	request, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, m.clientURL+path, nil)
	check(c.t, err)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	check(c.t, err)
	defer response.Body.Close() //nolint:errcheck // read-only
	body, err := io.ReadAll(response.Body)
	check(c.t, err)
	return string(body)
}

// run runs one of the current release's tools, with a version of etcd's API.
func (c *liveCluster) run(api, tool string, args ...string) string {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), c.binary(tool), args...)
	cmd.Env = append(cmd.Environ(), "ETCDCTL_API="+api)
	output, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%q: %v\n%s", cmd.Args, err, output)
	}
	return string(output)
}

func (c *liveCluster) etcdctl(api string, args ...string) string {
	c.t.Helper()
	timeouts := map[string][]string{"2": {"--timeout=1m", "--total-timeout=1m"}, "3": {"--dial-timeout=1m", "--command-timeout=1m"}}
	return c.run(api, "etcdctl", slices.Concat([]string{"--endpoints", c.members[0].clientURL}, timeouts[api], args)...)
}

func (c *liveCluster) addLearner() (id uint64) {
	m := c.newMember()
	c.request(c.members[0], func(ctx context.Context, client *clientv3.Client) error {
		response, err := client.MemberAddAsLearner(ctx, []string{m.peerURL})
		if err == nil {
			id = response.Member.ID
		}
		return err
	})
	c.start(m, "--initial-cluster-state=existing")
	return id
}

func (c *liveCluster) grow() uint64 {
	id := c.addLearner()
	c.request(c.members[0], func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.MemberPromote(ctx, id)
		return err
	})
	c.requireKeys(c.members[len(c.members)-1])
	return id
}

func (c *liveCluster) remove(id uint64) {
	c.request(c.members[0], func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.MemberRemove(ctx, id)
		return err
	})
}

// restore restores a new snapshot, after a change to the list of the stopped members.
func (c *liveCluster) restore(token string, change func()) {
	backup := filepath.Join(c.t.TempDir(), "backup.db")
	c.etcdctl("3", "snapshot", "save", backup)
	for _, m := range c.members {
		check(c.t, m.process.Process.Kill())
		m.stop()
		check(c.t, os.RemoveAll(m.dir))
	}
	change()
	for _, m := range c.members {
		args := append([]string{"snapshot", "restore", backup, "--initial-cluster-token", token}, c.identityFlags(m)...)
		c.run("3", release.Restorer(c.version+".0"), args...)
		c.start(m)
	}
	c.put(30)
}

// whileStopped calls use while a member is stopped.
func (c *liveCluster) whileStopped(m *liveMember, use func()) {
	m.stop()
	use()
	c.start(m)
	c.requireKeys(m)
}

// store writes a snapshot named snapshot.db, and then the first member's files, to a directory.
func (c *liveCluster) store(dir string) {
	check(c.t, os.MkdirAll(dir, 0o700))
	c.etcdctl("3", "snapshot", "save", filepath.Join(dir, "snapshot.db"))
	c.whileStopped(c.members[0], func() { check(c.t, os.CopyFS(dir, os.DirFS(c.members[0].dir))) })
}
