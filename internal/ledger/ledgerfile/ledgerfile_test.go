package ledgerfile_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
)

// Every field is filled by reflection, so that a field that is added to a type but not to its codec fails this test.
func TestEncodingsAreEquivalent(t *testing.T) {
	t.Run("history", expectEquivalent[ledger.Record])
	t.Run("keyspace", expectEquivalent[ledger.KeyValue])
	t.Run("leases", expectEquivalent[ledger.Lease])
}

func expectEquivalent[T ledgerfile.Value](t *testing.T) {
	for _, count := range []int{0, 1, 3000} { // the last spans several blocks
		want := randomValues[T](count)
		for _, suffix := range []string{".jsonl", ledgerfile.CompressedSuffix} {
			got, err := read[T](write(t, suffix, want))
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: the %d values that were read differ from the %d that were written; error: %v", suffix, len(got), count, err)
			}
		}
	}
}

// The files in testdata were written by the first version with this encoding. Stored runs depend on it.
func TestStoredFilesStayReadable(t *testing.T) {
	expectSameAsJSON[ledger.Record](t, "history")
	expectSameAsJSON[ledger.KeyValue](t, "keyspace")
	expectSameAsJSON[ledger.Lease](t, "leases")
}

func expectSameAsJSON[T ledgerfile.Value](t *testing.T, name string) {
	want, wantErr := read[T](filepath.Join("testdata", name+".jsonl"))
	got, err := read[T](filepath.Join("testdata", name+ledgerfile.CompressedSuffix))
	if err := errors.Join(wantErr, err); err != nil || len(got) == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
	}
}

func TestCorruptCompressedFileIsDetected(t *testing.T) {
	want := randomValues[ledger.Record](20)
	path := write(t, ledgerfile.CompressedSuffix, want)
	intact, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	readAs := func(content []byte) ([]ledger.Record, error) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return read[ledger.Record](path)
	}
	for i := range intact {
		if _, err := readAs(intact[:i]); !errors.Is(err, ledger.ErrIncomplete) {
			t.Errorf("truncated to %d bytes: got %v, want ErrIncomplete", i, err)
		}
		changed := slices.Clone(intact)
		changed[i] ^= 4
		if got, err := readAs(changed); err == nil && !slices.Equal(got, want) {
			t.Errorf("changing byte %d changed the records without an error", i)
		}
	}
	if _, err := readAs(slices.Concat(intact, intact)); err == nil {
		t.Error("got no error for data after the end of the stream")
	}
}

func TestFailedWriteLeavesIncompleteFile(t *testing.T) {
	errProduce := errors.New("the member exited")
	for _, suffix := range []string{".jsonl", ledgerfile.CompressedSuffix} {
		path := filepath.Join(t.TempDir(), "keyspace"+suffix)
		err := ledgerfile.Write(path, func(write func(ledger.KeyValue) error) error {
			return errors.Join(write(ledger.KeyValue{Key: "a"}), errProduce)
		})
		if _, readErr := read[ledger.KeyValue](path); !errors.Is(err, errProduce) || !errors.Is(readErr, ledger.ErrIncomplete) {
			t.Errorf("%s: got %v from Write and %v from Read, want %v and ErrIncomplete", suffix, err, readErr, errProduce)
		}
	}
}

// A 1 GiB backup with 1 KiB values has about 800,000 keys. Its three files must fit in 60 MB.
func TestCompressedKeyTakesLittleMoreThanItsDigest(t *testing.T) {
	keys := make([]ledger.KeyValue, 20_000)
	for i := range keys {
		key := fmt.Appendf(nil, "/benchmark/%010d", i)
		keys[i] = ledger.KeyValue{Key: ledger.Key(key), Digest: ledger.Digest(nil, key), Create: int64(i), Mod: int64(i), Version: 1}
	}
	info, err := os.Stat(write(t, ledgerfile.CompressedSuffix, keys))
	if err != nil {
		t.Fatal(err)
	}
	if perKey := info.Size() / int64(len(keys)); perKey > 20 {
		t.Errorf("got %d bytes per key, want at most 20", perKey)
	}
}

func write[T ledgerfile.Value](t *testing.T, suffix string, values []T) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "values"+suffix)
	err := ledgerfile.Write(path, func(write func(T) error) (err error) {
		for _, value := range values {
			err = errors.Join(err, write(value))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func read[T ledgerfile.Value](path string) ([]T, error) { return collect(ledgerfile.Read[T](path)) }

func collect[T any](stream ledger.Stream[T]) (values []T, err error) {
	for value, err := range stream {
		if err != nil {
			return values, err
		}
		values = append(values, value)
	}
	return values, nil
}

func randomValues[T any](count int) (values []T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range count {
		var value T
		fill(reflect.ValueOf(&value).Elem(), random)
		values = append(values, value)
	}
	return values
}

// fill sets v to a random value that is likely to be an edge case.
func fill(v reflect.Value, random *rand.Rand) {
	digest := ledger.Digest(nil, fmt.Append(nil, random.Int()))
	switch value := v.Addr().Interface().(type) {
	case *bool:
		*value = random.IntN(2) == 0
	case *int64:
		*value = pick[int64](random, 0, 1, -1, math.MinInt64, math.MaxInt64, random.Int64(), random.Int64N(1000))
	case *string:
		*value = pick(random, digest, digest, "", strings.ToUpper(digest), digest[1:], "g"+digest[1:], digest+"00")
	case *ledger.Key:
		*value = ledger.Key(pick(random, "", "/a", "/a/b", "/a/\x00\xff", `\x00`, "/a/"+digest))
	case *[]ledger.Key:
		for range random.IntN(4) {
			*value = append(*value, "")
			fill(v.Index(v.Len()-1), random)
		}
	default:
		for _, field := range v.Fields() { // panics for a new type of field
			fill(field, random)
		}
	}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
