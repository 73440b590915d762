//go:build e2e

package e2e

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// e2e/owncode has the defects of a restore whose backup check reads.
var _ = Describe("check --restore-command", func() {
	var u user
	var store, file string
	BeforeEach(func() {
		const header = "Salted__" // OpenSSL's, so that check cannot read the file
		u = newUser()
		store = filepath.Join(u.home, "store")
		Expect(os.Mkdir(store, 0o700)).To(Succeed())
		file = u.put("store/etcd.db.enc", append([]byte(header), gzipped(must(os.ReadFile(kubernetesBackup)))...))
	})

	// unsealing returns a restore command that runs the given lines before and after the manual's script.
	unsealing := func(before, after string) string {
		return u.putScript("restore.sh", strings.Join([]string{
			`set -eu; echo ::step::decrypt; tail -c +9 "$DRILL_STORE/etcd.db.enc" >"$DRILL_STORE/etcd.db.gz"`,
			before, recoveryExample("restore-member.sh"), after,
		}, "\n"))
	}

	It("restores a backup that only the script reads on three members, from a copy", func(ctx SpecContext) {
		before := digest(file)
		command := unsealing(`[ -z "${DRILL_BACKUP:-}" ]`, `[ "$DRILL_NAME" != m3 ] || { : >"$DRILL_STORE/etcd.db.enc"; rm -r "$DRILL_STORE"; }`)
		p := u.run("check", store, "--restore-command", command, "--rpo", "876000h") // the data has a heartbeat
		p.expectExit(ctx, 0)
		Expect(digest(file)).To(Equal(before))
		p.expectNothingLeft(ctx)
		expectNoCopies(p.out)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`547 keys on 3 of 3 members, the same on each; not compared .* backup is unknown`))
		r := p.report()
		Expect(r.Scripts.RestoreCommand).To(ContainElement(HaveField("SHA256", digest(command))))
		Expect(r.RTO.Calls).To(HaveLen(3))
		var inCalls time.Duration
		for _, call := range r.RTO.Calls {
			Expect(call.Steps).To(ConsistOf(HaveField("Name", "decrypt")))
			inCalls += call.Duration
		}
		Expect(r.RTO.Parts[0]).To(And(HaveField("Name", "restore"), HaveField("Duration", inCalls)))
	})

	DescribeTable("fails the restore of such a backup", Label("nightly"),
		func(ctx SpecContext, isCorrect string, kind verdict.Kind) {
			empty := u.put("empty.db.gz", gzipped(editedSnapshot(dropKeys)))
			p := u.run("check", store, "--restore-command", unsealing(isCorrect+` || cp `+empty+` "$DRILL_STORE/etcd.db.gz"`, ""), "--members", "2")
			p.expectExit(ctx, 1)
			Expect(p.report().Verdict.Findings).To(ConsistOf(HaveField("Kind", kind)))
		},
		Entry("without keys", "false", verdict.NotRestored),
		Entry("with different data on the members", `[ "$DRILL_NAME" = m1 ]`, verdict.Diverged),
	)
})

func dropKeys(tx *bolt.Tx) error {
	Expect(tx.DeleteBucket([]byte("key"))).To(Succeed())
	_, err := tx.CreateBucket([]byte("key"))
	return err
}

// editedSnapshot returns a changed copy of kubernetesBackup, with a valid checksum.
func editedSnapshot(edit func(*bolt.Tx) error) []byte {
	path := tempPath("edited.db")
	snapshot := must(os.ReadFile(kubernetesBackup))
	Expect(os.WriteFile(path, snapshot[:len(snapshot)-sha256.Size], 0o600)).To(Succeed())
	db := must(bolt.Open(path, 0o600, nil))
	Expect(db.Update(edit)).To(Succeed())
	Expect(db.Close()).To(Succeed())
	data := must(os.ReadFile(path))
	checksum := sha256.Sum256(data)
	return append(data, checksum[:]...)
}
