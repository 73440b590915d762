package collect

import (
	"errors"
	"fmt"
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
				if _, err := client.Put(ctx, manyKey(i), "v"); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	return m
}

func manyKey(i int) string { return fmt.Sprintf("k%05d\x00\xff", i) }

func TestReadBackReadsAllPages(t *testing.T) {
	v, err := readBack(t.Context(), startMemberWithManyKeys(t).Dial(t), manyKeys+1, 0)
	check(t, err)
	for i, p := range v.keys {
		if string(p.Key) != manyKey(i) {
			t.Fatalf("key %d: got %q, want %q", i, p.Key, manyKey(i))
		}
	}
	if v.Keys != manyKeys || v.Records != manyKeys || v.MemberID == 0 {
		t.Errorf("got %d keys and %d records from member %s, want %d of each and a member ID", v.Keys, v.Records, v.MemberID, manyKeys)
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
