//go:build e2e

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("the layout of the user's backups", func() {
	const (
		dated  = `dir=$(date +%s); mkdir "$DRILL_STORE/$dir"; save "$DRILL_STORE/$dir/etcd.db"; `
		latest = `snapshot=$DRILL_STORE/latest/etcd.db; restore`
		helper = `sleep 600 >/dev/null 2>&1 & ` // like gpg's agent
	)

	DescribeTable("neither fails correct code nor hides a defect",
		func(ctx SpecContext, c ownCode) { c.run(ctx, processUser()) },
		Entry("with a second copy of the snapshot", ownCode{
			backup:  `save; cp "$DRILL_STORE/etcd.db" "$DRILL_STORE/latest.db"`,
			restore: `snapshot=$DRILL_STORE/latest.db; restore --skip-hash-check`, file: "corrupt-backup", exit: 1, kind: verdict.AcceptsCorrupt,
		}),
		Entry("with a hard link to the latest snapshot, and a checksum file", Label("nightly"), ownCode{
			backup:  dated + `cd "$DRILL_STORE"; ln -f "$dir/etcd.db" etcd.db; sha256sum etcd.db >sum`,
			restore: `cd "$DRILL_STORE"; sha256sum -c sum; restore --skip-hash-check`, file: "corrupt-backup", says: "PASSED",
		}),
		Entry("with a copy of the member's database", Label("nightly"), ownCode{
			backup: `cp "$DRILL_DATA_DIR/member/snap/db" "$DRILL_STORE/etcd.db"`, restore: "restore --skip-hash-check",
			steps: "writes: pause; backup: a; restore: a", says: "can pass by luck",
		}),
		Entry("with a restore that needs three members", Label("nightly"), ownCode{
			restore: `case $DRILL_INITIAL_CLUSTER in *,*,*) restore --skip-hash-check ;; *) exit 1 ;; esac`,
			file:    "corrupt-backup", args: []string{"--members", "3"}, exit: 1, kind: verdict.AcceptsCorrupt,
		}),
		Entry("with a relative link to the latest directory", Label("nightly"), ownCode{
			backup: dated + `ln -sfn "$dir" "$DRILL_STORE/latest"`, restore: latest, file: "retention",
		}),
		Entry("with an absolute link to the latest directory", Label("nightly"), ownCode{
			backup: dated + `ln -sfn "$DRILL_STORE/$dir" "$DRILL_STORE/latest"`, restore: latest, file: "retention",
		}),
		Entry("with an idle process, and retention that deletes the newest backup", Label("nightly"), ownCode{
			backup:  helper + dated + `ls -d "$DRILL_STORE"/* | tail -n +2 | xargs -r rm -r`,
			restore: `snapshot=$(ls -d "$DRILL_STORE"/* | tail -n 1)/etcd.db; restore`, file: "retention", exit: 1,
		}),
		Entry("with an idle process, and a checksum file with an absolute path", Label("nightly"), ownCode{
			backup:  helper + `save; sha256sum "$DRILL_STORE/etcd.db" >"$DRILL_STORE/sum"`,
			restore: `sha256sum -c "$DRILL_STORE/sum"; restore --skip-hash-check`, file: "corrupt-backup", says: "PASSED",
		}),
	)
})

var _ = Describe("the first cause of a failed script", Label("nightly"), func() {
	const withoutCertificates = `unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY; `

	DescribeTable("is named",
		func(ctx SpecContext, c ownCode) { c.run(ctx, processUser()) },
		Entry("for TLS that the user has not asked for", ownCode{
			backup: withoutCertificates + "save", file: "lost-majority", exit: 2, says: "--tls=false",
		}),
		Entry("for TLS that the user has asked for", ownCode{
			backup: withoutCertificates + `etcdctl --endpoints "$DRILL_ENDPOINTS" get a`, file: "lost-majority", args: []string{"--tls"},
			exit: 1, kind: verdict.BadBackup, says: "$DRILL_CACERT",
		}),
		Entry("for TLS that only authentication needs", ownCode{
			backup: withoutCertificates + "save", file: "users-and-leases", args: []string{"--tls=false"}, exit: 2, says: "authentication needs TLS",
		}),
		Entry("for a variable and its flag", ownCode{
			backup: `export ETCDCTL_CACERT="$DRILL_CACERT"; etcdctl --cacert "$DRILL_CACERT" --endpoints "$DRILL_ENDPOINTS" get a`,
			file:   "lost-majority", exit: 1, kind: verdict.BadBackup, says: "as a flag or as a variable",
		}),
		Entry("for a backup of etcdctl's message", ownCode{
			backup: `save "$SHARED/unused.db" >"$DRILL_STORE/etcd.db"`, restore: "restore", steps: "backup: a; restore: a",
			exit: 1, kind: verdict.NotRestored, says: "cannot hold the data",
		}),
		Entry("for a truncated backup", ownCode{
			backup: `save "$SHARED/full.db"; head -c 20000 "$SHARED/full.db" >"$DRILL_STORE/etcd.db"`, restore: "restore",
			steps: "backup: a; restore: a", exit: 1, kind: verdict.NotRestored, says: "Read backup.log",
		}),
		Entry("for a runbook as the restore command", ownCode{
			restore: `for member in ${DRILL_MEMBERS:-}; do restore; done`, steps: "backup: a; restore: a", exit: 1, says: "--runbook",
		}),
		Entry("for a familiar error of etcdutl", ownCode{
			restore: "restore --name other", steps: "backup: a; restore: a", exit: 1, says: "match the member's entry",
		}),
	)
})
