package load

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// proposals returns the first operations of one worker.
func proposals(o Options, worker, n int) []operation {
	s := newStream(o.withDefaults(), worker)
	var list []operation
	for range n {
		list = append(list, s.next())
	}
	return list
}

func TestTheSeedFixesWhatEveryWorkerProposes(t *testing.T) {
	for _, profile := range []Profile{Mixed, Puts} {
		o := Options{Profile: profile, Seed: 42}
		one, two := proposals(o, 3, 500), proposals(o, 3, 500)
		if !reflect.DeepEqual(one, two) {
			t.Errorf("%s: two runs propose differently", profile)
		}
		if reflect.DeepEqual(one, proposals(o, 4, 500)) {
			t.Errorf("%s: two workers propose the same", profile)
		}
		o.Seed++
		if reflect.DeepEqual(one, proposals(o, 3, 500)) {
			t.Errorf("%s: two seeds propose the same", profile)
		}
	}
}

func TestProposalsKeepTheRulesOfTheKeySpace(t *testing.T) {
	const worker = 7
	granted, ended := make(map[int64]bool), make(map[int64]bool)
	guards, kept := make(map[string]bool), make(map[kept]bool)
	prefixes := make(map[string]bool)
	for i, o := range proposals(Options{Seed: 1, ValueBytes: 64}, worker, 20000) {
		if o.seq != int64(i+1) {
			t.Fatalf("operation %d has sequence %d", i+1, o.seq)
		}
		switch o.op {
		case ledger.OpGrant:
			if o.lease <= 0 || o.ttl != 3600 || len(o.edits) > 0 {
				t.Errorf("grant %+v", o)
			}
			granted[o.lease] = true
			continue
		case ledger.OpRevoke:
			ended[o.lease] = true
			continue
		}
		if n := len(o.edits); o.prefix == "" && (o.op == ledger.OpTxn) != (n > 1) || n < 1 || n > maxTxnEdits {
			t.Errorf("%s of %d keys", o.op, n)
		}
		keys := make(map[string]bool)
		for _, e := range o.edits {
			checkEdit(t, e, o, worker)
			keys[e.key], kept[e.keep] = true, true
			if e.lease != 0 && (!granted[e.lease] || ended[e.lease]) {
				t.Errorf("%s is attached to a lease that does not exist", e.key)
			}
		}
		if len(keys) != len(o.edits) {
			t.Errorf("an operation names a key twice: %+v", o.edits)
		}
		for _, g := range o.guards {
			guards[fmt.Sprintf("%s %s %t", g.field, g.is, g.end != "")] = true
		}
		prefixes[o.prefix] = true
	}
	if len(granted) != maxLeases+len(ended) && len(granted) != maxLeases+len(ended)+1 {
		t.Errorf("%d leases, of which %d ended", len(granted), len(ended))
	}
	if len(ended) == 0 || len(guards) != 5*4*2 || len(prefixes) != 1+len(directories()) || len(kept) != 3 {
		t.Errorf("%d leases ended, guards %v, prefixes %v, puts keep %v", len(ended), guards, prefixes, kept)
	}
}

func checkEdit(t *testing.T, e edit, o operation, worker int) {
	t.Helper()
	shared := strings.HasPrefix(e.key, ledger.SharedPrefix)
	if !shared && !strings.HasPrefix(e.key, fmt.Sprintf("/w%02d/", worker)) {
		t.Errorf("key %q belongs to nobody", e.key)
	}
	if e.remove {
		if e.value != "" || e.lease != 0 || o.op == ledger.OpDelete && !strings.HasPrefix(e.key, o.prefix) {
			t.Errorf("a delete carries %+v", e)
		}
		return
	}
	head := fmt.Sprintf("w%02d s%06d ", worker, o.seq)
	if len(e.value) > 64 || !shared && len(e.value) != 64 || !strings.HasPrefix(e.value, head) {
		t.Errorf("value %q of %q does not begin with %q or has not the right length", e.value, e.key, head)
	}
}

func TestPutsProposesOnlyFreshKeys(t *testing.T) {
	seen := make(map[string]bool)
	for _, o := range proposals(Options{Profile: Puts}, 0, 1000) {
		if o.op != ledger.OpPut || len(o.edits) != 1 || o.edits[0].remove || seen[o.edits[0].key] {
			t.Fatalf("not a put of a fresh key: %+v", o)
		}
		seen[o.edits[0].key] = true
	}
}
