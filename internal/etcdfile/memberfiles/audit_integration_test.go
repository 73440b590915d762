//go:build integration

package memberfiles

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

var updateFixtures = flag.Bool("update-fixtures", false, "record the fixtures again with a live etcd")

// member is a running etcd whose tree of keys has three levels.
type member struct {
	t      *testing.T
	client *clientv3.Client
	commit func()
}

const memberKeys = 600

func (m member) do(op clientv3.Op) {
	m.t.Helper()
	_, err := m.client.Do(m.t.Context(), op)
	check(m.t, err)
}

func (m member) put(key string) { m.do(clientv3.OpPut(key, strings.Repeat(key, 1900/len(key)))) }

// compact compacts all history, and commits a few later transactions.
func (m member) compact() {
	current, err := m.client.Get(m.t.Context(), "k0")
	check(m.t, err)
	_, err = m.client.Compact(m.t.Context(), current.Header.Revision, clientv3.WithCompactPhysical())
	check(m.t, err)
	for i := range 5 {
		m.put(fmt.Sprint("later", i))
		m.commit()
	}
}

// update changes a key as Kubernetes does.
func (m member) update(key string) {
	current, err := m.client.Get(m.t.Context(), key)
	check(m.t, err)
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", current.Kvs[0].ModRevision)
	for _, value := range []string{"applied", "conflict"} {
		m.do(clientv3.OpTxn([]clientv3.Cmp{unchanged}, []clientv3.Op{clientv3.OpPut(key, value)}, []clientv3.Op{clientv3.OpGet(key)}))
	}
}

// recordMember runs a workload on an etcd with the data directory dir, and stores the member's ID there.
func recordMember(t *testing.T, dir string, workload func(member)) {
	t.Helper()
	config := etcdtest.Config("m", dir)
	etcd := etcdtest.Start(t, config)
	etcdtest.ClientURL(etcd)
	m := member{t: t, client: v3client.New(etcd.Server), commit: etcd.Server.Backend().ForceCommit}
	for i := range memberKeys {
		m.put(fmt.Sprint("k", i))
	}
	workload(m)
	etcdtest.WriteValue(t, dir, identity.MemberID(etcd.Server.MemberID()))
	etcd.Server.Stop()
}

// editPages lets edit change the content of a database.
func editPages(t *testing.T, path string, edit func(f *dbpages.File, page func(dbpages.PageID) []byte)) {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	f, err := dbpages.Parse(slices.Clone(data))
	check(t, err)
	edit(f, func(id dbpages.PageID) []byte { return data[int(id)*f.PageSize:][8:f.PageSize] })
	check(t, os.WriteFile(path, data, 0o600))
}

// hollowOut replaces the root of the keys with its last child.
func hollowOut(t *testing.T, path string) {
	editPages(t, path, func(f *dbpages.File, page func(dbpages.PageID) []byte) {
		whole := f.Tree(f.Current().KeyRoot)
		i := slices.IndexFunc(f.Trees(), func(tree dbpages.Tree) bool { return tree.Height == 1 && tree.NewestKey() == whole.NewestKey() })
		copy(page(whole.Root), page(f.Trees()[i].Root))
	})
}

// hollowOutWithoutWitness also erases the older directories.
func hollowOutWithoutWitness(t *testing.T, path string) {
	hollowOut(t, path)
	editPages(t, path, func(f *dbpages.File, page func(dbpages.PageID) []byte) {
		for _, d := range f.Directories() {
			if d.Page != f.Current().Page {
				clear(page(d.Page))
			}
		}
	})
}

// misplaceLeaf puts the second leaf in the place of the third.
func misplaceLeaf(t *testing.T, path string) {
	editPages(t, path, func(f *dbpages.File, page func(dbpages.PageID) []byte) {
		leaves := slices.Collect(f.Tree(f.Current().KeyRoot).Spans())
		copy(page(leaves[2].Page), page(leaves[1].Page))
	})
}

// loseLastRecord leaves the index of the last write without its record, which remains in a free page.
func loseLastRecord(t *testing.T, path string) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoFreelistSync: true})
	check(t, err)
	check(t, db.Update(func(tx *bolt.Tx) error {
		last, _ := tx.Bucket([]byte("key")).Cursor().Last()
		return tx.Bucket([]byte("key")).Delete(last)
	}))
	check(t, db.Close())
}

// auditCase is a damaged database, and a part of the expected objection with and without the member's WAL.
type auditCase struct {
	workload            func(member)
	damage              func(*testing.T, string)
	withWAL, withoutWAL string
}

const suspected = "only suspected"

func auditCases() map[string]auditCase {
	withAuth := func(m member) {
		m.put("last")
		_, err := m.client.UserAddWithOptions(m.t.Context(), "root", "", &clientv3.UserAddOptions{NoPassword: true})
		check(m.t, err)
		_, err = m.client.UserGrantRole(m.t.Context(), "root", "root")
		check(m.t, err)
		_, err = m.client.AuthEnable(m.t.Context())
		check(m.t, err)
	}
	unpredictable := func(m member) {
		never := []clientv3.Cmp{clientv3.Compare(clientv3.Value("k0"), "=", "")}
		for i := range memberKeys {
			m.do(clientv3.OpTxn(never, []clientv3.Op{clientv3.OpPut(fmt.Sprint("k", i), "")}, nil))
		}
		m.compact()
	}
	return map[string]auditCase{
		"a misplaced leaf":           {func(member) {}, misplaceLeaf, "does not fit", "does not fit"},
		"a subtree, never compacted": {func(member) {}, hollowOutWithoutWitness, "revision 2 is missing", "revision 2 is missing"},
		"a subtree with an update":   {func(m member) { m.compact(); m.update("k1") }, hollowOutWithoutWitness, "existing key", "existing key"},
		"a subtree":                  {member.compact, hollowOut, "earlier transaction", "earlier transaction"},
		"a subtree without witness":  {member.compact, hollowOutWithoutWitness, "missing or changed", suspected},
		"after unpredictable writes": {unpredictable, hollowOutWithoutWitness, "never deletes", suspected},
		"a lost put":                 {func(m member) { m.put("last") }, loseLastRecord, "missing or changed", ""},
		"a lost update":              {func(m member) { m.update("k1") }, loseLastRecord, "missing or changed", ""},
		"a lost deletion":            {func(m member) { m.do(clientv3.OpDelete("k1")) }, loseLastRecord, "missing or changed", ""},
		"a lost put before auth":     {withAuth, loseLastRecord, "missing or changed", ""},
		"deleted keys in free pages": {func(m member) { m.do(clientv3.OpDelete("k", clientv3.WithPrefix())); m.compact() }, nil, "", ""},
	}
}

func TestAudit(t *testing.T) {
	for name, c := range auditCases() {
		t.Run(name, func(t *testing.T) {
			fixture := strings.NewReplacer(",", "", " ", "-").Replace(name)
			c.run(t, etcdtest.Fixture(t, fixture, *updateFixtures, func(dir string) { recordMember(t, dir, c.workload) }))
		})
	}
}

func (c auditCase) run(t *testing.T, dir string) {
	source := recovery.Source{Members: []ledger.MemberSeat{{ID: etcdtest.ReadValue[identity.MemberID](t, dir)}}}
	expect := func(want string) {
		t.Helper()
		d := read(t, dir, func(string) (recovery.Source, error) { return source, nil }).Database
		isRight := d.IsIntact() && (want == "" || want == suspected && d.Suspicion != "") ||
			want != "" && d.IsCorrupt() && strings.Contains(d.Objection(), want)
		if !isRight {
			t.Errorf("got the error %v and the suspicion %q, want %q", d.Err, d.Suspicion, want)
		}
	}
	expect("")
	if c.damage != nil {
		c.damage(t, At(dir, "").DB())
	}
	expect(c.withWAL)
	check(t, os.RemoveAll(filepath.Join(dir, "member", "wal")))
	expect(c.withoutWAL)
}
