//go:build integration

package ledgerfile_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
)

func TestSorterWithCodecIsStable(t *testing.T) {
	records := randomValues[ledger.Record](45_000) // more than two runs
	byKey := func(a, b ledger.Record) int { return strings.Compare(string(a.Key), string(b.Key)) }
	spill := &ledgerfile.Spill{Dir: t.TempDir()}
	sorter := ledger.NewSorterWithCodec(byKey, ledger.RecordCodec(), spill.File)
	for _, record := range records {
		sorter.Add(record)
	}
	got, err := collect(sorter.Sorted())
	slices.SortStableFunc(records, byKey)
	if err := errors.Join(err, spill.Close()); err != nil || !slices.Equal(got, records) {
		t.Errorf("the %d records differ from the result of slices.SortStableFunc; error: %v", len(got), err)
	}
}
