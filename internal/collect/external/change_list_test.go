package external

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestChangeListIsRankedAndKeepsEveryByte(t *testing.T) {
	var want []changedKey
	add := func(kind report.ChangeKind, routine bool, key ledger.Key) {
		want = append(want, changedKey{Change: kind, Routine: routine, Key: key})
	}
	for b := range 256 {
		add(report.KeyDeleted, false, ledger.Key([]byte{'z', byte(b)}))
	}
	add(report.KeyChanged, false, `\x41`)
	for i := range 30_000 { // more than the sorter holds in memory
		add(report.KeyNew, false, ledger.Key(fmt.Sprintf("/new/%05d", i)))
	}
	add(report.KeyDeleted, true, "/registry/events/default/a")

	path := filepath.Join(t.TempDir(), "list.jsonl")
	list := newChangeList(path)
	for _, key := range slices.Backward(want) {
		list.add(key)
	}
	if err := list.write(); err != nil {
		t.Fatal(err)
	}
	if err := list.close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got []changedKey
	for line := range bytes.Lines(text) {
		var key changedKey
		if err := json.Unmarshal(line, &key); err != nil {
			t.Fatalf("line %q: %v", line, err)
		}
		got = append(got, key)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the %d keys in the file differ from the %d that were added, or are in the wrong order", len(got), len(want))
	}
}
