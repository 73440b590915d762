package ledger_test

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"iter"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func opener(text string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
}

func collect[T any](s iter.Seq2[T, error]) (all []T, err error) {
	for v, e := range s {
		if e != nil {
			return all, e
		}
		all = append(all, v)
	}
	return all, nil
}

func entry(worker int, seq int64) ledger.Entry {
	at := time.Unix(1_700_000_000, seq).UTC()
	return ledger.Entry{
		Worker: worker, Seq: seq, Op: ledger.OpTxn, Call: at, Return: at.Add(time.Second), Outcome: ledger.Acknowledged,
		Changes:  []ledger.Change{{Key: "plain", Digest: "d", Lease: 7}, {Key: "\xff\x00", Delete: true, Void: true}},
		Revision: seq + 1, Owns: true, Member: 0xfedcba9876543210, Cluster: 0x16a2d2b391eb30f9,
	}
}

func TestEntriesRoundTrip(t *testing.T) {
	var out bytes.Buffer
	w := ledger.NewWriter(&out)
	want := []ledger.Entry{entry(1, 1), entry(2, 1), entry(1, 2)}
	for _, e := range want {
		if err := w.Append(e); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	stream := ledger.ReadEntries(opener(out.String()))
	for range 2 { // a stream can be read again
		got, err := collect(stream)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got error %v and entries %+v, want %+v", err, got, want)
		}
	}
	if err := w.Append(entry(1, 3)); err == nil {
		t.Error("Append after End succeeded, want an error")
	}
}

func TestConcurrentAppendsDoNotInterleave(t *testing.T) {
	var out bytes.Buffer
	w := ledger.NewWriter(&out)
	var group sync.WaitGroup
	for worker := range 8 {
		group.Go(func() {
			for seq := range int64(200) {
				if err := w.Append(entry(worker, seq)); err != nil {
					t.Error(err)
				}
				if seq%50 == 0 {
					if err := w.Flush(); err != nil {
						t.Error(err)
					}
				}
			}
		})
	}
	group.Wait()
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	got, err := collect(ledger.ReadEntries(opener(out.String())))
	if err != nil || len(got) != 1600 {
		t.Fatalf("got %d entries and error %v, want 1600 entries", len(got), err)
	}
}

// TestTruncatedLedgerIsIncomplete truncates a ledger at every byte. It must never be read as complete.
func TestTruncatedLedgerIsIncomplete(t *testing.T) {
	var out bytes.Buffer
	w := ledger.NewWriter(&out)
	for seq := range int64(3) {
		if err := w.Append(entry(1, seq)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	whole := out.String()
	for at := range len(whole) {
		if _, err := collect(ledger.ReadEntries(opener(whole[:at]))); !errors.Is(err, ledger.ErrIncomplete) {
			t.Fatalf("truncated at byte %d of %d: got error %v, want ErrIncomplete", at, len(whole), err)
		}
	}
}

func TestMalformedLineErrors(t *testing.T) {
	good := `{"r":2,"k":"a","d":"x"}` + "\n"
	for text, want := range map[string]string{
		good + "{nonsense}\n" + `{"end":"complete"}` + "\n": "line 2",
		good + `{"end":"complete"}` + "\n" + good:           "after the closing line",
		good + "\n" + `{"end":"complete"}` + "\n":           "line 2",
		good + `{"r":"two","k":"a"}` + "\n":                 "line 2",
		good + `{"r":02,"k":"a"}` + "\n":                    "line 2",
		good + `{"r":2,"k":"a"}}` + "\n":                    "line 2",
		good + `{"r":2,"k":true}` + "\n":                    "line 2",
		good + `{"r":2,"k":"a",}` + "\n":                    "line 2",
	} {
		if _, err := collect(ledger.ReadRecords(opener(text))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want one containing %q", text, err, want)
		}
	}
}

func TestRecordsAndKeyValuesRoundTrip(t *testing.T) {
	keys := rapid.Custom(func(t *rapid.T) ledger.Key {
		return ledger.Key(rapid.OneOf(rapid.String(), rapid.StringMatching(`[ -~]{0,20}`), rapid.Just(strings.Repeat("long", 40_000)),
			rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) })).Draw(t, "key"))
	})
	number := rapid.Int64()
	rapid.Check(t, func(t *rapid.T) {
		var records []ledger.Record
		var pairs []ledger.KeyValue
		for range rapid.IntRange(0, 5).Draw(t, "count") {
			r := ledger.Record{
				Rev: number.Draw(t, "rev"), Sub: number.Draw(t, "sub"), Key: keys.Draw(t, "key"), Delete: rapid.Bool().Draw(t, "delete"),
				Digest: rapid.String().Draw(t, "digest"), Create: number.Draw(t, "create"), Mod: number.Draw(t, "mod"),
				Version: number.Draw(t, "version"), Lease: number.Draw(t, "lease"),
			}
			records = append(records, r)
			pairs = append(pairs, ledger.KeyValue{Key: r.Key, Digest: r.Digest, Create: r.Create, Mod: r.Mod, Version: r.Version, Lease: r.Lease})
		}
		var history, keyspace bytes.Buffer
		if err := errors.Join(write(&history, records), write(&keyspace, pairs)); err != nil {
			t.Fatal(err)
		}
		gotRecords, err := collect(ledger.ReadRecords(opener(history.String())))
		if err != nil || !slices.Equal(gotRecords, records) {
			t.Fatalf("error %v: got %+v, want %+v", err, gotRecords, records)
		}
		gotPairs, err := collect(ledger.ReadKeyValues(opener(keyspace.String())))
		if err != nil || !slices.Equal(gotPairs, pairs) {
			t.Fatalf("error %v: got %+v, want %+v", err, gotPairs, pairs)
		}
	})
}

func write[T ledger.Record | ledger.KeyValue](to io.Writer, values []T) error {
	lines := ledger.NewLineWriter[T](to)
	for _, v := range values {
		if err := lines.Append(v); err != nil {
			return err
		}
	}
	return lines.End()
}

func streamOf[T any](values []T) ledger.Stream[T] {
	return func(yield func(T, error) bool) {
		for _, v := range values {
			if !yield(v, nil) {
				return
			}
		}
	}
}

// failingWriter is a writer that fails after a fixed number of bytes.
type failingWriter struct{ left int }

func (f *failingWriter) Write(p []byte) (int, error) {
	if f.left -= len(p); f.left < 0 {
		return 0, errFull
	}
	return len(p), nil
}

var errFull = errors.New("no space left")

func TestWriteErrorIsSticky(t *testing.T) {
	w := ledger.NewWriter(&failingWriter{left: 10})
	if err := w.Append(entry(1, 1)); err != nil {
		t.Fatalf("got error %v, want none because the first entry is only buffered", err)
	}
	for _, err := range []error{w.Flush(), w.Append(entry(1, 2)), w.Flush(), w.End()} {
		if !errors.Is(err, errFull) {
			t.Errorf("after the disk was full: got error %v, want errFull", err)
		}
	}
}

// itemsPerRun mirrors runItems in sort.go: the number of values at which a Sorter starts to spill.
const itemsPerRun = 20_000

type item struct {
	Rank  int // the sort key
	Place int // the position in the input, which reveals an unstable sort
	Text  string
}

func byRank(a, b item) int { return cmp.Compare(a.Rank, b.Rank) }

// TestSortIsStableBeyondMemory sorts several runs of values with few distinct ranks, so that equal values occur in different runs.
func TestSortIsStableBeyondMemory(t *testing.T) {
	for _, count := range []int{0, 1, 100, itemsPerRun, itemsPerRun + 1, 90_000} {
		items := make([]item, count)
		for i := range items { // multiplying by a prime scatters the 13 ranks
			items[i] = item{Rank: (i * 7919) % 13, Place: i, Text: strings.Repeat("x", i%3)}
		}
		spills := 0
		sorted, err := ledger.Sort(streamOf(items), byRank, func() (ledger.Spill, error) {
			spills++
			return os.CreateTemp(t.TempDir(), "spill")
		})
		if err != nil {
			t.Fatal(err)
		}
		slices.SortStableFunc(items, byRank)
		for range 2 {
			got, err := collect(sorted)
			if err != nil || !slices.Equal(got, items) {
				t.Fatalf("%d items: not in order: %v", count, err)
			}
		}
		if want := min(1, count/itemsPerRun); spills != want {
			t.Errorf("%d items: got %d spills, want %d", count, spills, want)
		}
	}
}

func TestSortPropagatesErrors(t *testing.T) {
	many := make([]item, 50_000)
	if _, err := ledger.Sort(streamOf(many), byRank, func() (ledger.Spill, error) { return nil, errFull }); !errors.Is(err, errFull) {
		t.Errorf("failing spill: got error %v, want errFull", err)
	}
	broken := func(yield func(item, error) bool) { yield(item{}, errFull) }
	if _, err := ledger.Sort(broken, byRank, nil); !errors.Is(err, errFull) {
		t.Errorf("failing stream: got error %v, want errFull", err)
	}
}

// TestSorterYieldsNoValuesIfSpillFails matters because Add returns no error: a caller must not mistake a partial result for a full one.
func TestSorterYieldsNoValuesIfSpillFails(t *testing.T) {
	for _, count := range []int{itemsPerRun, 50_000} {
		sorter := ledger.NewSorter(byRank, func() (ledger.Spill, error) { return nil, errFull })
		for range count {
			sorter.Add(item{})
		}
		for range 2 {
			if got, err := collect(sorter.Sorted()); len(got) > 0 || !errors.Is(err, errFull) {
				t.Errorf("%d items: got %d values and error %v, want only an error", count, len(got), err)
			}
		}
	}
}

func TestDigest(t *testing.T) {
	// RFC 4231, test case 2, truncated to 16 bytes.
	if got := ledger.Digest([]byte("Jefe"), []byte("what do ya want for nothing?")); got != "5bdcc146bf60754e6a042426089575c7" {
		t.Errorf("got digest %s, want the RFC 4231 value", got)
	}
}
