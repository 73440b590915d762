//go:build e2e && nightly

package owncode_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func note(text string) OmegaMatcher { return ContainElement(ContainSubstring(text)) }

func doNothing(context.Context, *clientv3.Client, request) {}

func splitTransactions(ctx context.Context, client *clientv3.Client, r request) {
	for _, op := range slices.Concat(readDeltas(ctx, client, r)...) {
		must(client.Do(ctx, op))
	}
}

func putAndDelete(ctx context.Context, client *clientv3.Client, _ request) {
	must(client.Put(ctx, "/restoring", "yes"))
	must(client.Delete(ctx, "/restoring"))
}

// restoreAndRun restores a member, and then applies the deltas on its data directory.
func restoreAndRun(ctx context.Context, r request) error {
	must(0, restore(ctx, r))
	withMember(r.DataDir, clientv3.Config{}, func(client *clientv3.Client) { slowly(applyDeltas)(ctx, client, r) })
	return nil
}

func TestCorrectDataMatchesTheOldCluster(t *testing.T) {
	t.Parallel()
	const wipe = "backup: a; writes: 100; wipe: all; "
	const renumbered = "revisions of its own|is shorter" // on a busy machine, a lease expires during the restore
	for _, c := range []struct {
		name    string
		restore func(context.Context, request) error
		steps   string
		note    string
	}{
		{"compaction", restoreThrough(applyDeltas), "backup: a; writes: 300; compact; writes: 50; wipe: all; restore: a", ""},
		{"corrupt WAL", restoreThrough(applyDeltas), "backup: a; writes: 100; damage-log: all; restore: a", ""},
		{"torn WAL", restoreThrough(applyDeltas), "backup: a; writes: 100; tear-log: all; restore: a", ""},
		{"repaired WAL", restoreThrough(applyDeltas), "backup: a; writes: 50; tear-log: all; heal: all; writes: 50; wipe: all; restore: a", ""},
		{"older with deltas", restoreThrough(applyDeltas), "backup: a; writes: 50; writes: pause; backup: b; restore: a", ""},
		{"same backup twice", restoreThrough(applyDeltas), wipe + "restore: a; writes: 20; restore: a", ""},
		{"second backup", restoreThrough(slowly(applyDeltas)), wipe + "restore: a; backup: b; writes: 50; restore: b", "is shorter"},
		{"expiry and then bump", restoreThrough(slowly(applyDeltas)), wipe + "restore: {name: a, bump: 1000000}", "is shorter"},
		{"bump and then deltas", restoreAndRun, wipe + "restore: {name: a, bump: 1000000}", "is shorter"},
		{"split transactions", restoreThrough(splitTransactions), wipe + "restore: a", renumbered},
		{"key of the restore", restoreThrough(putAndDelete), wipe + "restore: a", renumbered},
		{"replay", nil, "backup: a; request: user-add; writes: 50; stop: all; recover: replay", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			etcd := drilltest.Start(t, smallSpec(t, 1))
			etcd.UseBackup(saveWithDeltas)
			if c.restore != nil {
				etcd.UseRestore(c.restore)
			}
			etcd.StartWorkload()
			doAll(etcd, c.steps)
			if notes := etcd.Finish().Verdict.Notes; c.note != "" {
				NewWithT(t).Expect(notes).To(ContainElement(MatchRegexp(c.note)))
			}
		})
	}
}

func TestDeltasAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	spec := smallSpec(t, 3)
	spec.Etcd = "3.6"
	spec.RestoreEtcd = "3.7"
	spec.TLS = true
	spec.Auth = true
	spec.SeparateWAL = true
	etcd := drilltest.Start(t, spec)
	etcd.UseBackup(saveWithDeltas)
	etcd.UseRestore(restoreAs(etcd.Config(), applyDeltas))
	etcd.StartWorkload()
	doAll(etcd, "backup: a; writes: 50; upgrade: all; wipe: quorum; restore: a; backup: b; writes: 200; wipe: all; restore: b")
	claims := etcd.Finish().Verdict.Claims
	NewWithT(t).Expect(claims).To(ContainElement(HaveField("Text", MatchRegexp(`history 2: .*continues for \d+ revisions`))))
}

// The deltas can have a write that only the WAL of a wiped member shows.
func TestDeltasOfBusyApplication(t *testing.T) {
	t.Parallel()
	for _, members := range []int{1, 3} {
		etcd := drilltest.Start(t, smallSpec(t, members))
		etcd.UseBackup(saveWithDeltas)
		etcd.UseRestore(restoreThrough(applyDeltas))
		client := connect(t, etcd)
		for round := range 3 {
			backup := etcd.Backup()
			stop := keepWriting(t, client, fmt.Sprint("round ", round))
			etcd.Do("wait: 1s")
			etcd.Inject(faults.Wipe(faults.Quorum))
			stop()
			etcd.RestoreWithoutBump(backup)
			NewWithT(t).Expect(string(must(client.Get(t.Context(), "/app/0")).Kvs[0].Value)).To(HavePrefix(fmt.Sprint("round ", round)))
		}
	}
}

// keepWriting puts values with the given prefix to eight keys, until stop is called or the test ends.
func keepWriting(t *testing.T, client *clientv3.Client, prefix string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			for n := 0; await.Pause(ctx, 10*time.Millisecond) == nil; n++ {
				_, _ = client.Put(ctx, fmt.Sprint("/app/", w), fmt.Sprint(prefix, ": ", n)) // a fault makes it fail
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

func TestRevokedRoleThatReturnsIsALostWrite(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 1))
	etcd.UseBackup(saveWithDeltas)
	etcd.UseRestore(restoreThrough(applyDeltas))
	etcd.StartWorkload()
	doAll(etcd, "request: user-grant-role; backup: a; request: user-revoke-role; request: key-put; wait: 1s; wipe: all; restore: a")

	g := NewWithT(t)
	verdict := etcd.Finish().Verdict
	g.Expect(verdict.Notes).To(note(`access that was revoked may have returned: user "etcd-drill-scenario" has the roles`))
	g.Expect(verdict.Loss.Auth).To(BeEquivalentTo(1))
	g.Expect(verdict.Loss.Writes).To(BeNumerically(">=", 1))
	g.Expect(verdict.Loss.Window).To(BeNumerically(">=", time.Second))
}

// changeUsers sends random requests about a few users and roles. etcd rejects many of them.
func changeUsers(ctx context.Context, client *clientv3.Client, random *rand.Rand, n int) {
	for range n {
		user, role, key := fmt.Sprint("user", random.IntN(3)), fmt.Sprint("role", random.IntN(3)), fmt.Sprint("/key", random.IntN(2))
		requests := []func(){
			func() { _, _ = client.UserAdd(ctx, user, "first") },
			func() { _, _ = client.UserAddWithOptions(ctx, user, "", &clientv3.UserAddOptions{NoPassword: true}) },
			func() { _, _ = client.UserChangePassword(ctx, user, "second") },
			func() { _, _ = client.UserDelete(ctx, user) },
			func() { _, _ = client.UserGrantRole(ctx, user, role) },
			func() { _, _ = client.UserRevokeRole(ctx, user, role) },
			func() { _, _ = client.UserRevokeRole(ctx, "root", "root") },
			func() { _, _ = client.RoleAdd(ctx, role) },
			func() { _, _ = client.RoleAdd(ctx, role) },
			func() { _, _ = client.RoleDelete(ctx, role) },
			func() { _, _ = client.RoleGrantPermission(ctx, role, key, "", clientv3.PermissionType(random.IntN(3))) },
			func() { _, _ = client.RoleRevokePermission(ctx, role, key, "") },
		}
		requests[random.IntN(len(requests))]()
	}
}

// Neither snapshot around the backup has its users, so only the requests in the WAL can confirm them.
func TestUsersThatChangeDuringTheBackup(t *testing.T) {
	t.Parallel()
	spec := smallSpec(t, 1)
	spec.Auth = true
	etcd := drilltest.Start(t, spec)
	random := rand.New(rand.NewPCG(1, 2))
	etcd.UseBackup(func(ctx context.Context, member clientv3.Config, dir string) error {
		client := must(clientv3.New(member))
		changeUsers(ctx, client, random, 150)
		must(client.RoleAdd(ctx, "in-the-backup"))
		must(0, save(ctx, member, dir))
		must(client.RoleDelete(ctx, "in-the-backup"))
		changeUsers(ctx, client, random, 150)
		return client.Close()
	})
	etcd.UseRestore(restore)
	etcd.RestoreWithoutBump(etcd.Backup())
	NewWithT(t).Expect(etcd.Finish().Verdict.Notes).To(note("lost changes to users and roles"))
}

func TestDroppedAlarmIsAWarning(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 1))
	etcd.UseBackup(save)
	etcd.UseRestore(restoreAndEdit(emptyBucket("alarm")))
	etcd.StartWorkload()
	doAll(etcd, "request: alarm-nospace; backup: a; restore: a")
	warnings := etcd.Finish().Verdict.Hazards
	NewWithT(t).Expect(warnings).To(ContainElement(HaveField("Text", ContainSubstring("lacks the backup's NOSPACE alarm"))))
}
