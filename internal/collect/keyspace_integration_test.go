//go:build integration

package collect

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// manyKeys is a number of keys that spans more than one page.
const manyKeys = 8001

func startMemberWithManyKeys(t *testing.T) *loadtest.Member {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	var writers sync.WaitGroup
	for w := range 32 {
		writers.Go(func() {
			for i := w; i < manyKeys; i += 32 {
				if _, err := client.Put(ctx, nthKey(i), "v"); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	return m
}

func nthKey(i int) string { return fmt.Sprintf("k%05d\x00\xff", i) }

func TestReadBackReadsAllPages(t *testing.T) {
	v, err := readBack(t.Context(), startMemberWithManyKeys(t).Dial(t), manyKeys+1, 0)
	check(t, err)
	for i, p := range v.keys {
		if string(p.Key) != nthKey(i) {
			t.Fatalf("key %d: got %q, want %q", i, p.Key, nthKey(i))
		}
	}
	if v.Keys != manyKeys || v.Records != manyKeys || v.MemberID == 0 {
		t.Errorf("got %d keys and %d records from member %s, want %d of each and a member ID", v.Keys, v.Records, v.MemberID, manyKeys)
	}
}

// The page starts come from the backup, so a member with different keys must still be read completely.
func TestPageStartsDoNotChangeResult(t *testing.T) {
	client := startMemberWithManyKeys(t).Dial(t)
	want, err := readBack(t.Context(), client, manyKeys+1, 0)
	check(t, err)
	var everyHundredth []string
	for i := 0; i < manyKeys; i += 100 {
		everyHundredth = append(everyHundredth, nthKey(i))
	}
	readWith := func(starts []string, streamErr error) (got memberData, err error) {
		got.Readback, err = ReadBack(t.Context(), client, ReadSpec{
			Revision:  manyKeys + 1,
			DigestKey: digestKey(),
			Keyspace: func(kv ledger.KeyValue) error {
				got.keys = append(got.keys, kv)
				return nil
			},
			PageStarts: func(yield func(ledger.KeyValue, error) bool) {
				for _, start := range starts {
					if !yield(ledger.KeyValue{Key: ledger.Key(start)}, nil) {
						return
					}
				}
				if streamErr != nil {
					yield(ledger.KeyValue{}, streamErr)
				}
			},
		})
		return got, err
	}
	for name, starts := range map[string][]string{
		"none":            nil,
		"existing keys":   everyHundredth,
		"missing keys":    {"a", "k00100", "k00100\x00", "z"},
		"unusable starts": {"", "\x00", nthKey(500), nthKey(500), nthKey(7), "\x00", nthKey(900)},
	} {
		got, err := readWith(starts, nil)
		if err != nil || !slices.Equal(got.keys, want.keys) || got.HashKV != want.HashKV {
			t.Errorf("%s: got %d keys with hash %d, %v; want %d with hash %d", name, len(got.keys), got.HashKV, err, manyKeys, want.HashKV)
		}
	}
	if _, err := readWith(everyHundredth[:9], ledger.ErrIncomplete); !errors.Is(err, ledger.ErrIncomplete) {
		t.Errorf("got %v for truncated page starts, want ErrIncomplete", err)
	}
}

func TestReadBackStopsOnCallbackError(t *testing.T) {
	full := errors.New("disk full")
	calls := 0
	_, err := ReadBack(t.Context(), startMemberWithManyKeys(t).Dial(t), ReadSpec{
		Revision: manyKeys + 1, DigestKey: digestKey(), Keyspace: func(ledger.KeyValue) error {
			calls++
			if calls > 20 {
				return full
			}
			return nil
		},
	})
	if !errors.Is(err, full) || calls != 21 {
		t.Errorf("got %v after %d calls, want %v after 21", err, calls, full)
	}
}
