package scenarios_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The quorum is killed shortly after a compaction starts, and the newest record is a tombstone. The restored members resume the compaction
// and must reach the same revision and hash as the old members.
var _ = Describe("quorum killed, compacting", Label("etcd", "disaster:quorum-killed-compacting", "size:3"), func() {
	DescribeTable("an unfinished compaction is resumed, and compacted revisions are rejected before and after the restore",
		Label("via:snapshot", "issue:etcd#17780", "issue:etcd#15919"),
		func(ctx SpecContext, flagPrefix string) {
			// The compaction pauses after 100 records, on both the old and the restored members. That would block the workload's crash test.
			etcd := startClusterFor(ctx, faults.Kill(faults.Quorum), 3,
				"--"+flagPrefix+"compaction-batch-limit=100", "--"+flagPrefix+"compaction-sleep-interval=1h")
			client := connect(etcd)
			last := writeUntilTombstone(ctx, client)
			point := last - last/4 // three quarters of the history, which takes more than one batch to compact
			compact(ctx, etcd.Member("m1"), point)
			expectCompacted(ctx, point, etcd.Member("m1"), etcd.Member("m2"), etcd.Member("m3"))
			keys, history := keyspaceOf(ctx, etcd.Member("m1"), 0), hashes(ctx, last, etcd.Member("m1"))[0]

			etcd.Inject(faults.Kill(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			snapshot := etcd.Backup()
			Expect(snapshot).To(And(HaveField("Compacted", point), HaveField("RestorePoint", last)))
			Expect(finishedCompaction(snapshot.Path)).To(BeNumerically("<", point), "the compaction should be unfinished")
			etcd.RestoreWithoutBump(snapshot)

			Expect(etcd).To(HaveIntactKeyspace())
			restored := []*harness.Member{etcd.Member("m1"), etcd.Member("m2"), etcd.Member("m3")}
			expectCompacted(ctx, point, restored...)
			Expect(keyspaceOf(ctx, restored[0], 0)).To(Equal(keys))
			Expect(hashes(ctx, last, restored...)).To(HaveEach(history))
			Expect(must(connect(etcd).Put(ctx, "first", "")).Header.Revision).To(Equal(last+1), "the tombstone's revision must not be reused")
		},
		Entry("etcd 3.7", Label("nightly"), ""),
		Entry("etcd 3.6", Label("version:3.6", "nightly"), ""),
		Entry("etcd 3.5", Label("version:3.5", "nightly"), "experimental-"),
	)

	// Current etcd releases keep a tombstone at the compaction revision (server/storage/mvcc/key_index.go, compact). Older releases dropped
	// it, which left a database in which no record has the newest revision. Steps do not suffice to edit a backup of the workload's data.
	It("the store keeps its revision when it is recorded only as the compaction revision",
		Label("via:compacted-to-the-end", "issue:etcd#17780", "nightly"), func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.DBCopy, Backup: drill.After,
			})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			written := must(load.Stop(ctx))
			Expect(awaitApplied(ctx, old)).To(Succeed()) // no canceled write may follow the revocation
			last := revokeLease(ctx, old.Members()[0], written)

			By("compacting the history")
			compact(ctx, old.Members()[0], last, clientv3.WithCompactPhysical())
			Expect(awaitApplied(ctx, old)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))

			By("stopping the remaining members")
			down := must(d.StopAll(ctx, outage))

			By("copying a member's database")
			kept := must(d.CopyDB(ctx, down, outage))
			dropped := filepath.Join(GinkgoT().TempDir(), "dropped.db")
			Expect(dropRecords(kept.Path, dropped, last)).To(Succeed())
			source := must(offline.Check(ctx, worker(), recovery.DBCopy, dropped))
			source.Member = kept.Member
			Expect(source.LastRecord).To(BeNumerically("<", last), "no record should have the newest revision")
			Expect(source.RestorePoint).To(Equal(last))

			By("planning the recovery")
			plan := must(d.Plan(source, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			Expect(newCluster.Canary.Revision).To(Equal(last+1), "the tombstone's revision must not be reused")

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: source, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeInconclusive(WithFinding(drill.NoEvidence, "")), "no history is left to compare")
			Expect(verdict.Findings).To(HaveLen(1), "there should be no other finding")
		})
})

// writeUntilTombstone creates, overwrites and deletes keys, and ends by revoking one of two leases. It returns the revision of that lease's
// tombstone.
func writeUntilTombstone(ctx context.Context, client *clientv3.Client) int64 {
	GinkgoHelper()
	var lease clientv3.LeaseID
	for _, key := range []string{"kept", "revoked"} {
		lease = must(client.Grant(ctx, int64(timeout.Seconds()))).ID
		must(client.Put(ctx, key, "", clientv3.WithLease(lease)))
	}
	for i := range 500 {
		must(client.Txn(ctx).Then(
			clientv3.OpPut(fmt.Sprint("key/", i%200), fmt.Sprint(i)),
			clientv3.OpDelete(fmt.Sprint("key/", (3*i+1)%200)),
		).Commit())
	}
	return must(client.Revoke(ctx, lease)).Header.Revision
}

// finishedCompaction returns the revision of the last completed compaction in the database file, or 0 if there is none.
func finishedCompaction(path string) (revision int64) {
	GinkgoHelper()
	db := must(bolt.Open(path, 0o400, &bolt.Options{ReadOnly: true}))
	Expect(db.View(func(tx *bolt.Tx) error {
		if stored := tx.Bucket([]byte("meta")).Get([]byte("finishedCompactRev")); stored != nil {
			revision = int64(binary.BigEndian.Uint64(stored))
		}
		return nil
	})).To(Succeed())
	Expect(db.Close()).To(Succeed())
	return revision
}

// dropRecords copies a database and deletes all records of the revision from the copy.
func dropRecords(from, to string, revision int64) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.WriteFile(to, data, 0o600); err != nil {
		return err
	}
	db, err := bolt.Open(to, 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		records := tx.Bucket([]byte("key"))
		// A record's key starts with its revision. Seek again after each deletion, because a deletion invalidates bbolt's cursors.
		prefix := binary.BigEndian.AppendUint64(nil, uint64(revision))
		for key, _ := records.Cursor().Seek(prefix); bytes.HasPrefix(key, prefix); key, _ = records.Cursor().Seek(prefix) {
			if err := records.Delete(key); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, db.Close())
}

// revokeLease revokes one of the workload's leases, which deletes its keys, and returns the revision of the tombstones. It records the
// revocation in the ledger. Otherwise, the evidence would suggest that etcd lost the lease before its TTL had elapsed.
func revokeLease(ctx context.Context, m *harness.Member, written drill.Ledger) int64 {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	leases := leasesWithKeys(ctx, client)
	Expect(leases).NotTo(BeEmpty())
	entry := ledger.Entry{
		Op:      ledger.OpRevoke,
		Lease:   leases[0].ID,
		Outcome: ledger.Acknowledged,
		Call:    time.Now(),
	}
	entry.Revision = must(client.Revoke(ctx, clientv3.LeaseID(entry.Lease))).Header.Revision
	entry.Return = time.Now()
	appendToLedger(written.Path, entry)
	return entry.Revision
}

// appendToLedger adds an entry to a closed ledger, as the only write of a new worker.
func appendToLedger(path string, entry ledger.Entry) {
	GinkgoHelper()
	var extended bytes.Buffer
	writer := ledger.NewWriter(&extended)
	for e, err := range ledger.ReadEntries(artifacts.Opener(path)) {
		Expect(err).NotTo(HaveOccurred())
		Expect(writer.Append(e)).To(Succeed())
		entry.Worker = max(entry.Worker, e.Worker+1)
	}
	entry.Seq = 1
	Expect(writer.Append(entry)).To(Succeed())
	Expect(writer.End()).To(Succeed())
	Expect(os.WriteFile(path, extended.Bytes(), 0o600)).To(Succeed())
}

func compact(ctx context.Context, m *harness.Member, point int64, opts ...clientv3.CompactOption) {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	_, err := client.Compact(ctx, point, opts...)
	Expect(err).To(succeedOrFailWith(rpctypes.ErrCompacted))
}

// expectCompacted checks that a read at the compaction revision succeeds, and that a read and a watch below it fail.
func expectCompacted(ctx context.Context, point int64, members ...*harness.Member) {
	GinkgoHelper()
	for _, m := range members {
		client := must(m.Dial(ctx, harness.Patient))
		DeferCleanup(client.Close)
		Expect(client.Get(ctx, "any", clientv3.WithRev(point))).Error().NotTo(HaveOccurred(), m.Name())
		Expect(client.Get(ctx, "any", clientv3.WithRev(point-1))).Error().To(MatchError(rpctypes.ErrCompacted), m.Name())
		resp := <-client.Watch(ctx, "any", clientv3.WithRev(point-1))
		Expect(resp.Err()).To(MatchError(rpctypes.ErrCompacted), m.Name())
		Expect(resp.CompactRevision).To(Equal(point))
	}
}
