package load

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// operation is one write that a worker proposes.
type operation struct {
	seq    int64
	op     ledger.Op
	edits  []edit // of distinct keys, because etcd rejects a transaction with duplicate keys
	prefix string // of a delete by prefix; the edits with this prefix then delete all keys that can exist there
	lease  int64  // of a grant or revocation
	ttl    int64  // of a grant, in seconds

	// The others are for transactions.
	guards    []guard
	reads     []readBetween // sorted
	otherwise []ledger.Read // of the other branch
	nested    bool          // in another transaction
}

// readBetween is a read before the edit with this index.
type readBetween struct {
	before int
	ledger.Read
}

// edit is a put or delete of one key.
type edit struct {
	key      string
	value    string
	remove   bool
	lease    int64
	keep     kept
	previous bool // ask for the previous value
}

// kept is what a put leaves as it was.
type kept int

const (
	keepNothing kept = iota
	keepValue
	keepLease
)

const (
	maxLeases    = 4 // of one worker, beside the one of its session
	maxTxnEdits  = 4
	percentRange = 100
)

// stream generates the operations of one worker. They depend only on the seed and not on the outcome of earlier operations, so two runs
// with the same seed have the same operations.
type stream struct {
	options Options
	worker  int
	random  *rand.Rand
	seq     int64
	created int     // own keys proposed so far
	leases  []int64 // own leases proposed so far, without that of the session
	leased  string  // own key that was last attached to one of them
	session int64   // a lease for shared keys that ends during the load; 0 for none
}

func newStream(options Options, worker int) *stream {
	return &stream{options: options, worker: worker, random: rand.New(rand.NewPCG(options.Seed, uint64(worker)))}
}

func (s *stream) next() operation {
	s.seq++
	if s.options.Profile == Puts {
		return s.single(s.put(s.freshKey()))
	}
	switch draw := s.random.IntN(percentRange); {
	case draw < 38:
		return s.single(s.put(s.freshKey()))
	case draw < 52:
		return s.single(s.put(s.ownKey()))
	case draw < 60:
		return s.single(s.delete())
	case draw < 70:
		return s.txn()
	case draw < 92:
		return s.shared()
	case draw < 98 && len(s.leases) > 0:
		return s.single(s.attached(s.put(s.freshKey())))
	case len(s.leases) < maxLeases:
		o := s.grant()
		s.leases = append(s.leases, o.lease)
		return o
	default:
		return s.single(s.attached(s.put(s.ownKey())))
	}
}

func (s *stream) single(e edit) operation {
	op := ledger.OpPut
	if e.remove {
		op = ledger.OpDelete
	}
	return operation{seq: s.seq, op: op, edits: []edit{e}}
}

// grant chooses the ID of the lease, so that it is known even if the response is lost.
func (s *stream) grant() operation {
	id := int64(s.random.Uint64N(1<<63-1)) + 1
	if mark := s.options.LeaseMark; mark != 0 {
		id = int64(mark)<<32 | id>>31
	}
	return operation{seq: s.seq, op: ledger.OpGrant, lease: id, ttl: int64(s.options.LeaseTTL / time.Second)}
}

func (s *stream) txn() operation {
	o := operation{seq: s.seq, op: ledger.OpTxn}
	for range 2 + s.random.IntN(maxTxnEdits-1) {
		e := s.txnEdit()
		if slices.ContainsFunc(o.edits, func(other edit) bool { return other.key == e.key }) {
			e = s.put(s.freshKey())
		}
		o.edits = append(o.edits, e)
	}
	taken := slices.ContainsFunc(o.edits, func(e edit) bool { return e.key == s.leased })
	switch draw := s.random.IntN(4); {
	case draw == 0:
		o.guards = []guard{never(s.ownKey())}
	case draw == 1 && s.leased != "" && !taken:
		e := s.put(s.leased)
		e.keep = s.keeps()
		o.edits[0], o.guards = e, []guard{unmodified(e.key)}
	}
	return o
}

func (s *stream) keeps() kept {
	if s.random.IntN(2) == 0 || s.options.Distinct {
		return keepLease
	}
	return keepValue
}

func (s *stream) txnEdit() edit {
	switch s.random.IntN(8) {
	case 0, 1:
		return s.delete()
	case 2, 3, 4:
		return s.put(s.ownKey())
	case 5:
		return s.attached(s.put(s.freshKey()))
	default:
		return s.put(s.freshKey())
	}
}

func (s *stream) put(key string) edit { return edit{key: key, value: s.value()} }

// delete returns a delete, in one of eight cases of a key that never exists. The response to such a delete has the revision of another
// write.
func (s *stream) delete() edit {
	if s.random.IntN(8) == 0 {
		return edit{key: fmt.Sprintf("/w%02d/nothing", s.worker), remove: true}
	}
	return edit{key: s.ownKey(), remove: true}
}

func (s *stream) attached(e edit) edit {
	if len(s.leases) > 0 {
		e.lease, s.leased = s.leases[s.random.IntN(len(s.leases))], e.key
	}
	return e
}

func (s *stream) freshKey() string {
	s.created++
	return s.key(s.created)
}

// ownKey returns an earlier key of this worker, which may not exist.
func (s *stream) ownKey() string {
	if s.created == 0 {
		return s.freshKey()
	}
	return s.key(1 + s.random.IntN(s.created))
}

func (s *stream) key(n int) string { return fmt.Sprintf("/w%02d/k%06d", s.worker, n) }

// value returns a value that begins with the worker and the sequence of the write.
func (s *stream) value() string {
	value := []byte(ledger.ValueHead(s.worker, s.seq))
	for len(value) < s.options.ValueBytes {
		value = binary.LittleEndian.AppendUint64(value, s.random.Uint64())
	}
	return string(value[:s.options.ValueBytes])
}
