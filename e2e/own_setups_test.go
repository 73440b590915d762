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
