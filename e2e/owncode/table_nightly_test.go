//go:build e2e && nightly

package owncode_test

import (
	"cmp"
	"strings"
	"testing"
)

func TestEveryEntryPointGivesTheRowsVerdict(t *testing.T) {
	for _, r := range table() {
		for _, entry := range entryPoints() {
			if r.blind[entry] != "" {
				continue
			}
			name := r.code + "=" + cmp.Or(string(r.kind), "passes") + "/" + strings.NewReplacer("`", "", " -", "").Replace(string(entry))
			t.Run(name, cell{row: r, entry: entry}.test)
			if entry == runbook {
				t.Run(name+"+backup", cell{row: r, entry: entry, hasBackupScript: true}.test)
			}
		}
	}
}
