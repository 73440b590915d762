package load

import (
	"maps"
	"math/rand/v2"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// guard is a transaction condition. It usually compares a field of a key with the value that a client last saw. This makes the result
// sensitive to recent writes: if a member wrongly evaluates the guard against stale data, it is likely to take the wrong branch, which the
// verifier detects.
type guard struct {
	key      string
	end      string // if set, the condition must hold for all keys in [key, end)
	field    string // one of the ledger.Field constants
	operator string // "=", "!=", "<" or ">"
	// operandKey is the key whose last seen field is the right-hand operand. If it is empty, guard.constant is the operand.
	operandKey string
	constant   int64 // 0 if operandKey is set
}

// impossibleVersion is greater than the version of any key in a drill.
const impossibleVersion = 1 << 40

// alwaysFalse returns a guard on key that never holds.
func alwaysFalse(key string) guard {
	return guard{key: key, field: ledger.FieldVersion, operator: ">", constant: impossibleVersion}
}

// ifUnmodified returns a guard that holds if key still has the modification revision that a client last saw.
func ifUnmodified(key string) guard {
	return guard{key: key, field: ledger.FieldModified, operator: "=", operandKey: key}
}

// randomGuard returns a random guard on the given shared key or on a prefix of the shared keys.
func randomGuard(random *rand.Rand, key string) guard {
	g := guard{
		key:        key,
		field:      pick(random, ledger.FieldVersion, ledger.FieldCreated, ledger.FieldModified, ledger.FieldValue, ledger.FieldLease),
		operator:   pick(random, "=", "!=", "<", ">"),
		operandKey: key,
	}
	switch random.IntN(8) {
	case 0: // test whether the key exists, by comparing its version with 0
		g.operandKey = ""
		g.field = ledger.FieldVersion
		g.operator = pick(random, "=", ">")
	case 1, 2: // apply the condition to all keys under a prefix
		prefixes := append(sharedDirectories(), ledger.SharedPrefix)
		g.key = pick(random, prefixes...)
		g.end = clientv3.GetPrefixRangeEnd(g.key)
	}
	return g
}

// resolve looks up the guard's operand in states. It returns the comparison to send to etcd and its ledger form.
func (g guard) resolve(states map[string]keyState, digest func([]byte) string) (clientv3.Cmp, ledger.Guard) {
	operand := states[g.operandKey]
	// Either the constant or the operand is zero, so adding them below selects the one that the guard uses.
	recorded := ledger.Guard{
		Key:    ledger.Key(g.key),
		End:    ledger.Key(g.end),
		Field:  g.field,
		Is:     g.operator,
		Number: g.constant,
	}
	var compare clientv3.Cmp
	switch g.field {
	case ledger.FieldValue:
		recorded.Digest = digest(operand.value)
		compare = clientv3.Compare(clientv3.Value(g.key), g.operator, string(operand.value))
	case ledger.FieldCreated:
		recorded.Number += operand.createRevision
		compare = clientv3.Compare(clientv3.CreateRevision(g.key), g.operator, recorded.Number)
	case ledger.FieldModified:
		recorded.Number += operand.modRevision
		compare = clientv3.Compare(clientv3.ModRevision(g.key), g.operator, recorded.Number)
	case ledger.FieldLease:
		recorded.Number += operand.lease
		compare = clientv3.Compare(clientv3.LeaseValue(g.key), g.operator, recorded.Number)
	default:
		recorded.Number += operand.version
		compare = clientv3.Compare(clientv3.Version(g.key), g.operator, recorded.Number)
	}
	if g.end != "" {
		compare = compare.WithRange(g.end)
	}
	return compare, recorded
}

// keyState is the most recent state of a key that a client has seen. The zero value represents a key that does not exist.
type keyState struct {
	value          []byte
	createRevision int64 // an estimate if the state comes from a put
	modRevision    int64
	version        int64 // an estimate if the state comes from a put
	lease          int64
}

// keyStates holds the most recent state of each shared key that any client has seen. It is safe for concurrent use.
type keyStates struct {
	mu   sync.Mutex
	keys map[string]keyState
}

func (s *keyStates) get(key string) keyState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keys[key]
}

// snapshot returns a copy of all states. The map is never nil, so the caller can add to it.
func (s *keyStates) snapshot() map[string]keyState {
	s.mu.Lock()
	defer s.mu.Unlock()
	states := make(map[string]keyState, len(s.keys)+1)
	maps.Copy(states, s.keys)
	return states
}

// update stores state if it is newer than the key's current state.
func (s *keyStates) update(key string, state keyState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	previous := s.keys[key]
	if state.modRevision <= previous.modRevision {
		return
	}
	if state.version == 0 { // a put response contains neither the version nor the create revision
		state.version = previous.version + 1
		state.createRevision = previous.createRevision
	}
	if s.keys == nil {
		s.keys = map[string]keyState{}
	}
	s.keys[key] = state
}
