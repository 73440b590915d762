package collect

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
)

// TestSortHistory sorts a history in which one record arrived too early (revision 9) and one too late (revision 3).
func TestSortHistory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.jsonl")
	arrived := []ledger.Record{
		{Rev: 3, Key: "a"}, {Rev: 9, Key: "b"}, {Rev: 4, Key: "c"}, {Rev: 4, Sub: 1, Key: "d"}, {Rev: 3, Key: "e"},
	}
	err := ledgerfile.Write(path, func(write func(ledger.Record) error) error {
		for _, record := range arrived {
			if err := write(record); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := sortHistory(path, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	var got []ledger.Record
	for record, err := range ledger.ReadRecords(artifacts.Opener(path)) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, record)
	}
	want := []ledger.Record{
		{Rev: 3, Key: "a"}, {Rev: 3, Sub: 1, Key: "e"}, {Rev: 4, Key: "c"}, {Rev: 4, Sub: 1, Key: "d"}, {Rev: 9, Key: "b"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
