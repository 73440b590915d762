//go:build integration

package memberfiles

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// brokenCluster is a cluster with an obstacle. cure does what Obstacle.Cure says.
type brokenCluster struct {
	kind         ObstacleKind
	isInSnapshot bool
	needs34      bool
	create       func(*testing.T) *liveCluster
	cure         func(*liveCluster)
}

func brokenClusters() map[string]brokenCluster {
	restart := func(c *liveCluster) { c.roll("3.5") }
	restore := func(c *liveCluster) { c.restore("third", func() {}) }
	return map[string]brokenCluster{
		"v2-requests":     {kind: V2Requests, create: probedWithV2, cure: func(c *liveCluster) { c.roll("3.5", "--snapshot-count=1") }},
		"v2-data":         {kind: V2Data, create: withV2Data, cure: deleteV2Data},
		"learners":        {kind: StoredLearners, isInSnapshot: true, create: grownOn3519, cure: restart},
		"leftovers":       {kind: Leftovers, isInSnapshot: true, needs34: true, create: restoredOn34, cure: restart},
		"leftovers-moved": {kind: Leftovers, needs34: true, create: movedOn34, cure: restart},
		"forced":          {kind: Leftovers, create: forcedOn3521, cure: restart},
		"forced-3.6":      {kind: Leftovers, create: upgradedAfterForce, cure: restore},
		"leftovers-3.6":   {kind: Leftovers, isInSnapshot: true, needs34: true, create: upgradedWithLeftovers, cure: restore},
	}
}

func probedWithV2(t *testing.T) *liveCluster {
	c := startCluster(t, 3, "3.5", "--enable-v2")
	c.get(c.members[0], "/health")
	return c
}

func withV2Data(t *testing.T) *liveCluster {
	c := startCluster(t, 3, "3.5", "--enable-v2", "--snapshot-count=20")
	for _, command := range []string{"set /old/key 1", "set --ttl 1 /expiring 1", "user add root:secret", "auth enable"} {
		c.etcdctl("2", strings.Fields(command)...)
	}
	c.put(50)
	return c
}

func deleteV2Data(c *liveCluster) {
	for _, command := range []string{"-u root:secret auth disable", "user remove root", "role remove guest", "rm --recursive /old"} {
		c.etcdctl("2", strings.Fields(command)...)
	}
	c.roll("3.5", "--snapshot-count=1")
}

func grownOn3519(t *testing.T) *liveCluster {
	c := startCluster(t, 1, "3.5.19")
	c.grow()
	c.grow()
	return c
}

func restoredOn34(t *testing.T) *liveCluster {
	c := startCluster(t, 3, "3.4", "--snapshot-count=20")
	c.restore("second", func() {})
	c.roll("3.5.19", "--snapshot-count=20")
	c.put(30)
	return c
}

func movedOn34(t *testing.T) *liveCluster {
	c := startCluster(t, 3, "3.4")
	c.restore("second", func() { c.members = []*liveMember{c.newMember(), c.newMember(), c.newMember()} })
	return c
}

func upgradedWithLeftovers(t *testing.T) *liveCluster {
	c := restoredOn34(t)
	c.roll("3.6", "--snapshot-count=20")
	c.put(30)
	return c
}

// forcedOn3521 returns a cluster that was forced and has grown again. If the database is ahead of the WAL's commit index at the crash, etcd
// takes the first removal for an entry that it has already applied.
func forcedOn3521(t *testing.T) *liveCluster {
	c := startCluster(t, 3, "3.5.21")
	first := c.members[0]
	c.etcdctl("3", "del", "/missing")                                           // the forced cluster overwrites this entry
	c.etcdctl("3", "snapshot", "save", filepath.Join(t.TempDir(), "unused.db")) // commits the database
	for _, m := range c.members {
		check(t, m.process.Process.Kill())
	}
	for _, m := range c.members {
		m.stop()
	}
	c.members = c.members[:1]
	c.start(first, "--force-new-cluster")
	c.put(3)
	c.roll("3.5.21")
	c.grow()
	c.grow()
	return c
}

func upgradedAfterForce(t *testing.T) *liveCluster {
	c := forcedOn3521(t)
	c.version = "3.6"
	for _, m := range c.members { // the cluster version may not rise, because the leader waits for the leftover
		c.whileStopped(m, func() {})
	}
	c.put(1)
	return c
}

// describe returns the fields that an offline check provides about a database's cluster.
func describe(t *testing.T, path string) recovery.Source {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	check(t, err)
	source := recovery.Source{Path: path}
	check(t, db.View(func(tx *bolt.Tx) error {
		source.RaftIndex = binary.BigEndian.Uint64(tx.Bucket([]byte("meta")).Get([]byte("consistent_index")))
		source.ClusterVersion = string(tx.Bucket([]byte("cluster")).Get([]byte("clusterVersion")))
		return tx.Bucket([]byte("members")).ForEach(func(_, value []byte) error {
			var m struct {
				ID       uint64
				PeerURLs []string
			}
			err := json.Unmarshal(value, &m)
			source.Members = append(source.Members, ledger.MemberSeat{ID: identity.MemberID(m.ID), PeerURLs: m.PeerURLs})
			return err
		})
	}))
	check(t, db.Close())
	return source
}

func requireObstacles(t *testing.T, files *Files, database string, want ...ObstacleKind) {
	t.Helper()
	got, isComplete := files.UpgradeObstacles(describe(t, database))
	if !slices.EqualFunc(got, want, func(o Obstacle, kind ObstacleKind) bool { return o.Kind == kind }) || isComplete != (files.WAL != nil) {
		t.Errorf("%s: got %+v (complete: %t), want %q", database, got, isComplete, want)
	}
}

func TestUpgradeObstacles(t *testing.T) {
	t.Parallel()
	for name, broken := range brokenClusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := etcdtest.Fixture(t, "upgrade-"+name, *updateFixtures, func(dir string) { broken.create(t).store(dir) })
			files := read(t, dir, nil)
			requireObstacles(t, files, files.DB(), broken.kind)
			snapshot := describe(t, filepath.Join(dir, "snapshot.db"))
			if broken.isInSnapshot {
				requireObstacles(t, &Files{}, snapshot.Path, broken.kind)
			} else {
				requireObstacles(t, &Files{}, snapshot.Path)
			}
			want := len(snapshot.Members) - 3
			if got, _ := files.LeftoverMembers(snapshot); len(got) != want {
				t.Errorf("got the leftover members %+v, want %d", got, want)
			}
			snapshot.RaftIndex = files.WAL.Last().Index + 1
			if got, _ := files.LeftoverMembers(snapshot); len(got) > 0 {
				t.Errorf("got the leftover members %+v from files that are older than the backup", got)
			}
		})
	}
}

// followCures cures and upgrades either the broken clusters that begin on etcd 3.4, or the others.
func followCures(t *testing.T, on34 bool) {
	t.Parallel()
	for name, broken := range brokenClusters() {
		if broken.needs34 != on34 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := broken.create(t)
			first := c.members[0]
			c.whileStopped(first, func() { requireObstacles(t, read(t, first.dir, nil), At(first.dir, "").DB(), broken.kind) })
			broken.cure(c)
			c.version = "3.6"
			c.flags = nil
			for _, m := range c.members {
				c.whileStopped(m, func() {
					files := read(t, m.dir, nil)
					requireObstacles(t, files, files.DB())
					if keys := files.V2Keys(); keys > 0 {
						t.Errorf("%s still has %d v2 keys", m.name, keys)
					}
				})
			}
			c.put(1)
			c.roll("3.6")
			if list := c.etcdctl("3", "member", "list"); strings.Count(list, ", false\n") != 3 || strings.Contains(list, ", true\n") {
				t.Errorf("want three voters and no learner, but got:\n%s", list)
			}
		})
	}
}

// recordHealthyLife stores a cluster's files after each kind of membership change.
func recordHealthyLife(t *testing.T, version, dir string) {
	c := startCluster(t, 1, version, "--snapshot-count=20")
	c.store(filepath.Join(dir, "new"))
	c.grow()
	third := c.grow()
	c.store(filepath.Join(dir, "grown"))
	c.members[2].stop()
	c.members = c.members[:2]
	c.remove(third)
	c.grow()
	c.put(30)
	c.addLearner()
	c.store(filepath.Join(dir, "replaced"))
	c.restore("etcd-cluster", func() { c.members = c.members[:1] }) // repeats the member's and the cluster's IDs
	c.put(60)
	c.store(filepath.Join(dir, "restored-alone"))
	c.restore("second", func() { c.members = []*liveMember{c.members[0], c.newMember(), c.newMember()} })
	c.store(filepath.Join(dir, "restored"))
}

func TestHealthyClustersHaveNoObstacles(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.5", "3.6"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			dir := etcdtest.Fixture(t, "healthy-"+version, *updateFixtures, func(dir string) { recordHealthyLife(t, version, dir) })
			stages, err := os.ReadDir(dir)
			check(t, err)
			for _, stage := range stages {
				files := read(t, filepath.Join(dir, stage.Name()), nil)
				requireObstacles(t, files, files.DB())
				requireObstacles(t, &Files{}, filepath.Join(dir, stage.Name(), "snapshot.db"))
				for _, backup := range stages {
					if got, _ := files.LeftoverMembers(describe(t, filepath.Join(dir, backup.Name(), "snapshot.db"))); len(got) > 0 {
						t.Errorf("files %q, backup %q: got the leftover members %+v", stage.Name(), backup.Name(), got)
					}
				}
			}
		})
	}
}
