//go:build e2e

package damage_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	clientsnapshot "go.etcd.io/etcd/client/v3/snapshot"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/docs/examples/recovery/deltas"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// method is a correct way to back up and restore a cluster.
type method string

const (
	plainSnapshot method = "a snapshot"
	withDeltas    method = "a snapshot and deltas"
	firstMember   method = "one member that the others join"
)

// ownCode is the user's backup and restore code for a draw. It records what it has restored.
type ownCode struct {
	t        *testing.T
	draw     ownDraw
	password string   // root's, with authentication
	backups  []string // the directories, from the oldest to the newest

	// The first call of a restore prepares these databases for all members.
	unchanged, changed string

	correct  contents            // of the chosen backup
	restored map[string]contents // by member
}

func snapshotIn(dir string) string { return filepath.Join(dir, "etcd.db") }

func databaseIn(dataDir string) string { return filepath.Join(dataDir, "member/snap/db") }

func revisionOf(path string) int64 { return value(snapshot.NewV3(zap.NewNop()).Status(path)).Revision }

func (c *ownCode) save(ctx context.Context, member clientv3.Config, dir string) error {
	member.Logger = zap.NewNop()
	if c.draw.method == withDeltas {
		must(deltas.Record(ctx, value(clientv3.New(member)), dir))
	}
	value(clientsnapshot.SaveWithVersion(ctx, zap.NewNop(), member, snapshotIn(dir)))
	for _, earlier := range c.backups {
		if c.draw.method == withDeltas {
			must(awaitDeltas(ctx, earlier, revisionOf(snapshotIn(dir))))
		}
		must(os.WriteFile(filepath.Join(earlier, "superseded"), nil, 0o600)) // a directory that has changed is no proof of deltas
	}
	c.backups = append(c.backups, dir)
	return nil
}

// awaitDeltas waits until a backup's deltas have reached a revision.
func awaitDeltas(ctx context.Context, dir string, revision int64) error {
	return await.Until(ctx, await.Condition{Name: "the deltas", Timeout: time.Minute}, func(context.Context) error {
		if len(value(deltas.Read(dir, revision-1))) == 0 {
			return errors.New("they are behind")
		}
		return nil
	})
}

func (c *ownCode) restore(ctx context.Context, r drilltest.RestoreRequest) error {
	if c.restored == nil {
		c.prepare(ctx, r.Backup)
		c.restored = map[string]contents{}
	}
	if c.draw.method == firstMember {
		if !strings.HasPrefix(r.InitialCluster, r.Name+"=") {
			return nil
		}
		r.InitialCluster = r.Name + "=" + r.PeerURL
	}
	if c.getsChange(r.Name) {
		restoreFile(c.changed, r)
	} else {
		restoreFile(c.unchanged, r)
	}
	c.restored[r.Name] = readContents(databaseIn(r.DataDir))
	return nil
}

func (c *ownCode) getsChange(member string) bool {
	return c.draw.change.name != "" && cmp.Or(c.draw.only, member) == member
}

// prepare creates the databases from which the members are restored.
func (c *ownCode) prepare(ctx context.Context, dir string) {
	d := c.draw
	path := snapshotIn(dir)
	if d.method == withDeltas {
		revisions := value(deltas.Read(dir, revisionOf(path)))
		path = c.throughMember(path, func(client *clientv3.Client) {
			for _, revision := range revisions {
				must(revision.Apply(ctx, client))
			}
		})
	}
	c.correct = readContents(path)
	if d.change.backup != "" {
		path = c.wrongSnapshot()
	}
	if d.byRequest || d.laterWrite {
		path = c.throughMember(path, func(client *clientv3.Client) {
			if d.byRequest {
				d.change.request(ctx, client)
			}
			if d.laterWrite {
				value(client.Put(ctx, "/restoring", "yes"))
				value(client.Delete(ctx, "/restoring"))
			}
		})
	}
	c.unchanged = path
	c.changed = path
	if d.change.edit != nil && !d.byRequest {
		c.changed = databaseIn(c.temporaryMember(path).Dir)
		editDatabase(c.changed, d.change.edit)
	}
}

// wrongSnapshot returns the snapshot that the change restores instead of the chosen one.
func (c *ownCode) wrongSnapshot() string {
	if c.draw.change.backup == olderBackup {
		return snapshotIn(c.backups[0])
	}
	return snapshotIn(c.backups[len(c.backups)-1])
}

// temporaryMember restores a snapshot or a database as a cluster of one, and returns the configuration that starts it.
func (c *ownCode) temporaryMember(path string) *embed.Config {
	config := etcdtest.Config("temporary", c.t.TempDir())
	config.TickMs = 10 // elects itself sooner
	config.ElectionMs = 100
	restoreFile(path, drilltest.RestoreRequest{
		DataDir:        config.Dir,
		Name:           config.Name,
		PeerURL:        config.AdvertisePeerUrls[0].String(),
		InitialCluster: config.InitialCluster,
	})
	return config
}

// throughMember runs a temporary member on a copy of a snapshot or a database, and returns the path of the resulting database.
func (c *ownCode) throughMember(path string, use func(*clientv3.Client)) string {
	config := c.temporaryMember(path)
	member := value(embed.StartEtcd(config))
	defer member.Close()
	login := clientv3.Config{Endpoints: []string{etcdtest.ClientURL(member)}, Logger: zap.NewNop()}
	if c.draw.auth {
		login.Username = "root"
		login.Password = c.password
	}
	client := value(clientv3.New(login))
	defer client.Close() //nolint:errcheck // every request has returned
	use(client)
	return databaseIn(config.Dir)
}

func restoreFile(path string, r drilltest.RestoreRequest) {
	must(snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath:        path,
		SkipHashCheck:       filepath.Base(path) == "db",
		OutputDataDir:       r.DataDir,
		OutputWALDir:        r.WALDir,
		Name:                r.Name,
		PeerURLs:            []string{r.PeerURL},
		InitialCluster:      r.InitialCluster,
		InitialClusterToken: r.Token,
		RevisionBump:        r.Bump,
		MarkCompacted:       r.Bump > 0,
	}))
}

// confirmEffect checks in the restored files that the members have the drawn change, and no other.
func (c *ownCode) confirmEffect(g gomega.Gomega) {
	d := c.draw
	g.Expect(c.correct.subjectLease).NotTo(gomega.BeZero(), "the backup lacks the leased key")
	for member, got := range c.restored {
		differences := c.correct.differences(got)
		if c.getsChange(member) {
			affected := gomega.MatchRegexp("^(%s)$", withLease(d.change.affects, c.correct.subjectLease))
			g.Expect(differences).NotTo(gomega.BeEmpty(), "the change had no effect on %s", member)
			g.Expect(differences).To(gomega.HaveEach(affected), "the change had a different effect on %s", member)
		} else {
			g.Expect(differences).To(gomega.BeEmpty(), "%s was changed", member)
		}
		if d.laterWrite && d.change.backup != olderBackup {
			g.Expect(got.revision).To(gomega.BeNumerically(">", c.correct.revision), "the later write had no effect on %s", member)
		}
	}
}
