//go:build e2e && nightly

package owncode_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestEveryEntryPointGivesTheRowsVerdict(t *testing.T) {
	for _, r := range table() {
		for _, entry := range entryPoints() {
			if r.blind[entry] != "" {
				continue
			}
			cells := []cell{{row: r, entry: entry}}
			if entry == runbook {
				cells = append(cells, cell{row: r, entry: entry, hasBackupScript: true})
			}
			for _, c := range cells {
				t.Run(r.code+"="+cmp.Or(string(r.kind), "passes")+"/"+c.name(), c.test)
			}
		}
	}
}

// name returns the cell's entry point as the name of a test.
func (c cell) name() string {
	name := strings.NewReplacer("`", "", " -", "").Replace(string(c.entry))
	if c.hasBackupScript {
		return name + "+backup"
	}
	return name
}

func TestCompactionIsNotTakenForABump(t *testing.T) {
	const compact = `put m1 /later; on m1 compact --physical "$(on m1 get /later -w fields | sed -n 's/^"Revision" : //p')"`
	cell{row: row{code: "no-bump", kind: verdict.Rewound, needsBump: true}, entry: checkRestored, afterwards: compact}.test(t)
}

func TestBackupScriptMayWriteAKey(t *testing.T) {
	const put = `etcdctl --endpoints "${DRILL_ENDPOINTS%%,*}" put /health saving`
	cell{row: row{code: "smoke-test"}, entry: runbook, hasBackupScript: true, beforeBackup: put}.test(t)
}

func TestRestartMayEndWithASmokeTest(t *testing.T) {
	const restart = `DRILL_DATA_DIR=$DRILL_m1_DATA_DIR %s
nohup etcd --data-dir "$DRILL_m1_DATA_DIR" $DRILL_m1_FLAGS >m1.log 2>&1 &`
	path := script(t, fmt.Sprintf(restart, commandFor("only-smoke-test")))
	result := newWorkplace(t).drill(t, []string{"rehearse", "--members", "1", "--keys", "100", "--fault", "kill", "--runbook", path})
	if v := result.Verdict; v.Outcome != verdict.Intact {
		t.Errorf("got %s with findings %+v, want intact", v.Outcome, v.Findings)
	}
}
