package collect

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// manyKeys is more than a page holds.
const manyKeys = 8001

func startFilled(t *testing.T) *loadtest.Member {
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

func TestReadBackLosesNoKey(t *testing.T) {
	v, err := readBack(t.Context(), startFilled(t).Dial(t), manyKeys+1, 0)
	check(t, err)
	for i, p := range v.pairs {
		if string(p.Key) != manyKey(i) {
			t.Fatalf("key %d is %q", i, p.Key)
		}
	}
	if v.Keys != manyKeys || v.Records != manyKeys || v.MemberID == 0 {
		t.Errorf("%d keys and %d records instead of %d, of member %s", v.Keys, v.Records, manyKeys, v.MemberID)
	}
}

func TestReadBackEndsWithItsReceiver(t *testing.T) {
	full, kept := errors.New("disk full"), 0
	_, err := ReadBack(t.Context(), startFilled(t).Dial(t), ReadSpec{
		Revision: manyKeys + 1, DigestKey: digestKey(), Keyspace: func(ledger.KeyValue) error {
			if kept++; kept > 20 {
				return full
			}
			return nil
		},
	})
	if !errors.Is(err, full) || kept != 21 {
		t.Errorf("after %d keys: %v", kept, err)
	}
}
