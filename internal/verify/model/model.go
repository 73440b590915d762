package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// model has the shared keys at one revision after the other.
type model struct {
	at   int64
	keys map[ledger.Key]*history // of all keys that a write has named
}

// history has the last states of a key. The newest comes last.
type history struct {
	states []state
	// vague is set if the key may have been changed at a revision of which nobody knows.
	vague bool
}

// state is what a key held from a revision on.
type state struct {
	from int64
	pair ledger.KeyValue // Mod is 0 if the key did not exist
	head string          // of the value, see ledger.ValueHead; empty if nobody knows it
	// passing is set if the key may have been changed between this state and the next one.
	passing bool
}

// keptStates bounds the memory for each key. Older states only tell why an answer is wrong.
const keptStates = 64

func isShared(key ledger.Key) bool { return strings.HasPrefix(string(key), ledger.SharedPrefix) }

func newModel(begin ledger.Begin) *model {
	m := &model{at: begin.Revision, keys: map[ledger.Key]*history{}}
	for _, p := range begin.Pairs {
		m.keys[p.Key] = &history{states: []state{{from: begin.Revision, pair: p}}}
	}
	return m
}

func (m *model) history(key ledger.Key) *history {
	if m.keys[key] == nil {
		m.keys[key] = &history{states: []state{{}}}
	}
	return m.keys[key]
}

func (h *history) now() ledger.KeyValue { return h.states[len(h.states)-1].pair }

// get returns a key as it is now; sure is false if its state is not known.
func (m *model) get(key ledger.Key) (now ledger.KeyValue, sure bool) {
	h := m.keys[key]
	if h == nil {
		return ledger.KeyValue{}, true
	}
	return h.now(), !h.vague
}

// doubt notes that nobody knows the changes of a revision. Any shared key may be among them.
func (m *model) doubt() {
	for _, h := range m.keys {
		h.vague = true
	}
}

// put changes a key at the current revision. What etcd computes of the state before is 0 if that is not known.
func (m *model) put(key ledger.Key, digest string, lease int64, head string) {
	h := m.history(key)
	next := ledger.KeyValue{Key: key, Digest: digest, Create: m.at, Mod: m.at, Version: 1, Lease: lease}
	switch now := h.now(); {
	case h.vague, now.Mod > 0 && now.Version == 0:
		next.Create, next.Version = 0, 0
	case now.Mod > 0:
		next.Create, next.Version = now.Create, now.Version+1
	}
	h.add(m.at, next, head)
}

func (m *model) remove(key ledger.Key) { m.history(key).add(m.at, ledger.KeyValue{}, "") }

func (h *history) add(at int64, pair ledger.KeyValue, head string) {
	h.states[len(h.states)-1].passing = h.vague
	h.vague = false
	if len(h.states) == keptStates {
		h.states = slices.Delete(h.states, 0, 1)
	}
	h.states = append(h.states, state{from: at, pair: pair, head: head})
}

// holds tells whether all guards hold; sure is false if that is not known.
func (m *model) holds(guards []ledger.Guard) (holds, sure bool) {
	holds, sure = true, true
	for _, g := range guards {
		one, known := m.allow(g)
		if known && !one {
			return false, true
		}
		holds, sure = holds && one, sure && known
	}
	return holds, sure
}

// allow tells whether a guard holds for its key, or for each one in its range. Without any, etcd compares a key with the version 0
// (server/etcdserver/txn/txn.go, applyCompare).
func (m *model) allow(g ledger.Guard) (holds, sure bool) {
	if !isShared(g.Key) {
		return false, g.Field == ledger.FieldVersion && g.Is == ">" && g.Number >= impossibleVersion
	}
	if g.End == "" {
		now, sure := m.get(g.Key)
		return m.compare(g, now, &sure), sure
	}
	holds, sure = true, true
	there := false
	for key, h := range m.keys {
		if key < g.Key || key >= g.End {
			continue
		}
		sure = sure && !h.vague
		if now := h.now(); now.Mod > 0 {
			there = true
			holds = m.compare(g, now, &sure) && holds
		}
	}
	if !there {
		holds = m.compare(g, ledger.KeyValue{}, &sure)
	}
	return holds, sure
}

// compare compares a key with a guard. It sets sure to false if a field is not known.
func (m *model) compare(g ledger.Guard, now ledger.KeyValue, sure *bool) bool {
	var order int
	switch g.Field {
	case ledger.FieldValue:
		if now.Mod == 0 {
			return false // whatever the comparison is
		}
		order = m.compareValue(g, now, sure)
	case ledger.FieldVersion:
		*sure = *sure && (now.Mod == 0 || now.Version > 0)
		order = cmp.Compare(now.Version, g.Number)
	case ledger.FieldCreated:
		*sure = *sure && (now.Mod == 0 || now.Create > 0)
		order = cmp.Compare(now.Create, g.Number)
	case ledger.FieldLease:
		order = cmp.Compare(now.Lease, g.Number)
	default:
		order = cmp.Compare(now.Mod, g.Number)
	}
	switch g.Is {
	case "=":
		return order == 0
	case "!=":
		return order != 0
	case "<":
		return order < 0
	default:
		return order > 0
	}
}

// compareValue tells which value is greater by their heads, if both are known.
func (m *model) compareValue(g ledger.Guard, now ledger.KeyValue, sure *bool) int {
	if now.Digest == g.Digest {
		return 0
	}
	if g.Is == "=" || g.Is == "!=" {
		return 1
	}
	var mine, other string
	for _, h := range m.keys {
		for _, s := range h.states {
			switch s.pair.Digest {
			case now.Digest:
				mine = s.head
			case g.Digest:
				other = s.head
			}
		}
	}
	*sure = *sure && mine != "" && other != "" && mine != other
	return cmp.Compare(mine, other)
}

// impossibleVersion is beyond the version of any key.
const impossibleVersion = 1 << 40

// attached returns the shared keys of a lease, sorted; sure is false if there may be others.
func (m *model) attached(lease int64) (keys []ledger.Key, sure bool) {
	sure = true
	for key, h := range m.keys {
		if h.vague {
			sure = false
		} else if h.now().Lease == lease {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, sure
}

// had tells whether the key was attached to the lease before the put that it holds now.
func (h *history) had(lease int64) bool {
	return h.now().Lease != lease && slices.ContainsFunc(h.states, func(s state) bool { return s.pair.Lease == lease })
}
