package load

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// generate returns the first n operations of one worker.
func generate(o Options, worker, n int) []operation {
	g := newGenerator(o.withDefaults(), worker)
	var list []operation
	for range n {
		list = append(list, g.next())
	}
	return list
}

func TestGeneratorIsDeterministic(t *testing.T) {
	for _, profile := range []Profile{Mixed, Puts} {
		o := Options{Profile: profile, Seed: 42}
		first := generate(o, 3, 500)
		if !reflect.DeepEqual(first, generate(o, 3, 500)) {
			t.Errorf("%s: the same seed generated different operations", profile)
		}
		if reflect.DeepEqual(first, generate(o, 4, 500)) {
			t.Errorf("%s: two workers generated the same operations", profile)
		}
		o.Seed++
		if reflect.DeepEqual(first, generate(o, 3, 500)) {
			t.Errorf("%s: two seeds generated the same operations", profile)
		}
	}
}

func TestGeneratedOperationsAreValid(t *testing.T) {
	const (
		worker        = 7
		guardVariants = 5 * 4 * 2 // fields, operators, and with or without a range
		keepVariants  = 3         // a put keeps nothing, the value or the lease
	)
	granted := make(map[int64]bool)
	ended := make(map[int64]bool)
	guards := make(map[string]bool)
	kept := make(map[preservedField]bool)
	prefixes := make(map[string]bool)
	for i, o := range generate(Options{Seed: 1, ValueBytes: 64}, worker, 20000) {
		if o.seq != int64(i+1) {
			t.Fatalf("operation %d has sequence %d", i+1, o.seq)
		}
		switch o.kind {
		case ledger.OpGrant:
			if o.lease <= 0 || o.ttl != 3600 || len(o.edits) > 0 {
				t.Errorf("got grant %+v, want a positive ID, a TTL of 3600 and no edits", o)
			}
			granted[o.lease] = true
			continue
		case ledger.OpRevoke:
			ended[o.lease] = true
			continue
		}
		if n := len(o.edits); o.prefix == "" && (o.kind == ledger.OpTxn) != (n > 1) || n < 1 || n > maxTxnEdits {
			t.Errorf("a %s must not have %d edits", o.kind, n)
		}
		keys := make(map[string]bool)
		for _, e := range o.edits {
			checkEdit(t, e, o, worker)
			keys[e.key] = true
			kept[e.keep] = true
			if e.lease != 0 && (!granted[e.lease] || ended[e.lease]) {
				t.Errorf("%s is attached to a lease that does not exist", e.key)
			}
		}
		if len(keys) != len(o.edits) {
			t.Errorf("an operation contains a key twice: %+v", o.edits)
		}
		for _, g := range o.guards {
			guards[fmt.Sprintf("%s %s %t", g.field, g.operator, g.end != "")] = true
		}
		prefixes[o.prefix] = true
	}
	if len(granted) != maxLeases+len(ended) && len(granted) != maxLeases+len(ended)+1 {
		t.Errorf("got %d leases, of which %d were revoked, want %d remaining plus at most one session lease",
			len(granted), len(ended), maxLeases)
	}
	prefixVariants := 1 + len(sharedDirectories()) // includes the empty prefix
	if len(ended) == 0 || len(guards) != guardVariants || len(prefixes) != prefixVariants || len(kept) != keepVariants {
		t.Errorf("got %d revocations, guards %v, prefixes %v and preserved fields %v, want every variant",
			len(ended), guards, prefixes, kept)
	}
}

func checkEdit(t *testing.T, e edit, o operation, worker int) {
	t.Helper()
	shared := strings.HasPrefix(e.key, ledger.SharedPrefix)
	if !shared && !strings.HasPrefix(e.key, fmt.Sprintf("/w%02d/", worker)) {
		t.Errorf("key %q is neither shared nor private to the worker", e.key)
	}
	if e.remove {
		if e.value != "" || e.lease != 0 || o.kind == ledger.OpDelete && !strings.HasPrefix(e.key, o.prefix) {
			t.Errorf("got delete %+v, want no value, no lease and a key under the prefix", e)
		}
		return
	}
	head := fmt.Sprintf("w%02d s%06d ", worker, o.seq)
	if len(e.value) > 64 || !shared && len(e.value) != 64 || !strings.HasPrefix(e.value, head) {
		t.Errorf("value %q of %q does not begin with %q or has the wrong length", e.value, e.key, head)
	}
}

func TestPutsProfileGeneratesOnlyNewKeys(t *testing.T) {
	seen := make(map[string]bool)
	for _, o := range generate(Options{Profile: Puts}, 0, 1000) {
		if o.kind != ledger.OpPut || len(o.edits) != 1 || o.edits[0].remove || seen[o.edits[0].key] {
			t.Fatalf("got %+v, want a put of a new key", o)
		}
		seen[o.edits[0].key] = true
	}
}
