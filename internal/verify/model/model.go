package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// model tracks the state of the shared keys, one revision at a time.
type model struct {
	rev  int64                   // the current revision
	keys map[ledger.Key]*history // every shared key that a write has mentioned
}

// history holds the most recent states of a key, oldest first.
type history struct {
	states []state
	// uncertain is set if the key may have been changed by a revision whose changes are unknown.
	uncertain bool
}

// state is the content of a key starting at a given revision.
type state struct {
	from        int64
	pair        ledger.KeyValue // Mod is 0 if the key did not exist
	valuePrefix string          // the start of the value, which determines its sort order; empty if unknown
	// maybeChanged is set if the key may have changed between this state and the next.
	maybeChanged bool
}

// maxStates limits the number of states kept per key. Older states are only used to explain why a response is wrong.
const maxStates = 64

// isShared reports whether the key is one of the few keys that all workers write to. Only these keys are modeled.
func isShared(key ledger.Key) bool { return strings.HasPrefix(string(key), ledger.SharedPrefix) }

func newModel(initial ledger.InitialState) *model {
	m := &model{rev: initial.Revision, keys: map[ledger.Key]*history{}}
	for _, p := range initial.Pairs {
		m.keys[p.Key] = &history{states: []state{{from: initial.Revision, pair: p}}}
	}
	return m
}

// history returns the key's history, creating it if necessary.
func (m *model) history(key ledger.Key) *history {
	if m.keys[key] == nil {
		m.keys[key] = &history{states: []state{{}}}
	}
	return m.keys[key]
}

func (h *history) current() ledger.KeyValue { return h.states[len(h.states)-1].pair }

// get returns the current state of a key; certain is false if that state may be wrong.
func (m *model) get(key ledger.Key) (kv ledger.KeyValue, certain bool) {
	h := m.keys[key]
	if h == nil {
		return ledger.KeyValue{}, true
	}
	return h.current(), !h.uncertain
}

// markAllUncertain records a revision whose changes are unknown. It may have changed any shared key.
func (m *model) markAllUncertain() {
	for _, h := range m.keys {
		h.uncertain = true
	}
}

// put changes a key at the current revision. If the previous state is uncertain, the create revision and version are set to 0 for unknown.
func (m *model) put(key ledger.Key, digest string, lease int64, valuePrefix string) {
	h := m.history(key)
	next := ledger.KeyValue{Key: key, Digest: digest, Create: m.rev, Mod: m.rev, Version: 1, Lease: lease}
	kv := h.current()
	versionUnknown := kv.Mod > 0 && kv.Version == 0
	switch {
	case h.uncertain || versionUnknown:
		next.Create = 0
		next.Version = 0
	case kv.Mod > 0:
		next.Create = kv.Create
		next.Version = kv.Version + 1
	}
	h.add(m.rev, next, valuePrefix)
}

func (m *model) remove(key ledger.Key) { m.history(key).add(m.rev, ledger.KeyValue{}, "") }

// add appends a state that starts at the given revision, which makes the key certain again.
func (h *history) add(rev int64, pair ledger.KeyValue, valuePrefix string) {
	h.states[len(h.states)-1].maybeChanged = h.uncertain
	h.uncertain = false
	if len(h.states) == maxStates {
		h.states = slices.Delete(h.states, 0, 1)
	}
	h.states = append(h.states, state{from: rev, pair: pair, valuePrefix: valuePrefix})
}

// evaluate reports whether all guards hold; certain is false if the result depends on unknown state.
func (m *model) evaluate(guards []ledger.Guard) (holds, certain bool) {
	holds = true
	certain = true
	for _, g := range guards {
		guardHolds, guardCertain := m.evaluateGuard(g)
		if guardCertain && !guardHolds {
			return false, true
		}
		holds = holds && guardHolds
		certain = certain && guardCertain
	}
	return holds, certain
}

// evaluateGuard reports whether a guard holds for its key, or for every key in its range. If the range is empty, etcd compares against a
// key with version 0 (server/etcdserver/txn/txn.go, applyCompare).
func (m *model) evaluateGuard(g ledger.Guard) (holds, certain bool) {
	if !isShared(g.Key) {
		// Other keys are not modeled, so only a guard that can never hold has a certain result.
		return false, g.Field == ledger.FieldVersion && g.Is == ">" && g.Number >= impossibleVersion
	}
	if g.End == "" {
		kv, stateCertain := m.get(g.Key)
		holds, certain = m.compare(g, kv)
		return holds, certain && stateCertain
	}
	var pairs []ledger.KeyValue
	certain = true
	for key, h := range m.keys {
		if key < g.Key || key >= g.End {
			continue
		}
		certain = certain && !h.uncertain
		if kv := h.current(); kv.Mod > 0 {
			pairs = append(pairs, kv)
		}
	}
	if len(pairs) == 0 {
		pairs = []ledger.KeyValue{{}}
	}
	holds = true
	for _, kv := range pairs {
		keyHolds, keyCertain := m.compare(g, kv)
		holds = holds && keyHolds
		certain = certain && keyCertain
	}
	return holds, certain
}

// compare evaluates a guard for one key; certain is false if the compared field is unknown.
func (m *model) compare(g ledger.Guard, kv ledger.KeyValue) (holds, certain bool) {
	var order int
	certain = true
	switch g.Field {
	case ledger.FieldValue:
		if kv.Mod == 0 {
			return false, true // every value comparison fails for a missing key
		}
		order, certain = m.compareValue(g, kv)
	case ledger.FieldVersion:
		certain = kv.Mod == 0 || kv.Version > 0
		order = cmp.Compare(kv.Version, g.Number)
	case ledger.FieldCreated:
		certain = kv.Mod == 0 || kv.Create > 0
		order = cmp.Compare(kv.Create, g.Number)
	case ledger.FieldLease:
		order = cmp.Compare(kv.Lease, g.Number)
	default:
		order = cmp.Compare(kv.Mod, g.Number)
	}
	switch g.Is {
	case "=":
		return order == 0, certain
	case "!=":
		return order != 0, certain
	case "<":
		return order < 0, certain
	default:
		return order > 0, certain
	}
}

// compareValue orders a key's value relative to the guard's value. Digests have no order, so it uses the values' prefixes; certain is false
// if they do not decide the order.
func (m *model) compareValue(g ledger.Guard, kv ledger.KeyValue) (order int, certain bool) {
	if kv.Digest == g.Digest {
		return 0, true
	}
	if g.Is == "=" || g.Is == "!=" {
		return 1, true // the values differ, and their order does not matter
	}
	var keyPrefix, guardPrefix string
	for _, h := range m.keys {
		for _, s := range h.states {
			switch s.pair.Digest {
			case kv.Digest:
				keyPrefix = s.valuePrefix
			case g.Digest:
				guardPrefix = s.valuePrefix
			}
		}
	}
	return cmp.Compare(keyPrefix, guardPrefix), keyPrefix != "" && guardPrefix != "" && keyPrefix != guardPrefix
}

// impossibleVersion is higher than any version that a key can reach.
const impossibleVersion = 1 << 40

// attachedKeys returns the shared keys that are attached to a lease, sorted; certain is false if there may be more.
func (m *model) attachedKeys(lease int64) (keys []ledger.Key, certain bool) {
	certain = true
	for key, h := range m.keys {
		if h.uncertain {
			certain = false
		} else if h.current().Lease == lease {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, certain
}

// wasDetached reports whether the key was attached to the lease earlier, but is not attached to it in its current state.
func (h *history) wasDetached(lease int64) bool {
	return h.current().Lease != lease && slices.ContainsFunc(h.states, func(s state) bool { return s.pair.Lease == lease })
}
