package load

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// memLedger is an in-memory ledger.
type memLedger struct {
	*ledger.Writer
	buffer *bytes.Buffer
}

func newMemLedger() memLedger {
	var buffer bytes.Buffer
	return memLedger{ledger.NewWriter(&buffer), &buffer}
}

// entries returns the entries of the finalized ledger.
func (b memLedger) entries(t testing.TB) []ledger.Entry {
	t.Helper()
	var entries []ledger.Entry
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b.buffer.Bytes())), nil }
	for entry, err := range ledger.ReadEntries(open) {
		check(t, err)
		entries = append(entries, entry)
	}
	return entries
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// unreachableTarget is a member whose address cannot be looked up.
type unreachableTarget struct{}

func (*unreachableTarget) Name() string { return "m2" }
func (*unreachableTarget) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{}, errors.New("no address")
}
