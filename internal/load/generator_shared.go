package load

import (
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// The shared keys lie in three directories, which are also deleted as a whole. Some names begin with another name, are long, or no text.
func directories() []string {
	return []string{ledger.SharedPrefix + "a/", ledger.SharedPrefix + "b/", ledger.SharedPrefix + "c/"}
}

func sharedKeys() []string {
	return []string{
		ledger.SharedPrefix + "a/1", ledger.SharedPrefix + "a/10", ledger.SharedPrefix + "a/2",
		ledger.SharedPrefix + "b/1", ledger.SharedPrefix + "b/" + strings.Repeat("long", 40), ledger.SharedPrefix + "b/z",
		ledger.SharedPrefix + "c/", ledger.SharedPrefix + "c/1", ledger.SharedPrefix + "c/2", ledger.SharedPrefix + "c/\xff\x00",
	}
}

// shared returns an operation on the keys that all workers write.
func (s *stream) shared() operation {
	switch draw := s.random.IntN(percentRange); {
	case draw < 40:
		return s.single(s.putShared())
	case draw < 46:
		return s.single(edit{key: s.sharedKey(), remove: true})
	case draw < 52:
		return s.deleteDirectory()
	case draw < 80:
		return s.sharedTxn()
	default:
		return s.sessionStep()
	}
}

func (s *stream) sharedKey() string {
	keys := sharedKeys()
	return keys[s.random.IntN(len(keys))]
}

// putShared puts a value of any length that the options allow.
func (s *stream) putShared() edit {
	e := s.put(s.sharedKey())
	e.value = e.value[:MinValueBytes+s.random.IntN(len(e.value)-MinValueBytes+1)]
	e.previous = s.random.IntN(2) == 0
	return e
}

func (s *stream) deleteDirectory() operation {
	all := directories()
	o := operation{seq: s.seq, op: ledger.OpDelete, prefix: all[s.random.IntN(len(all))]}
	for _, key := range sharedKeys() {
		if strings.HasPrefix(key, o.prefix) {
			o.edits = append(o.edits, edit{key: key, remove: true})
		}
	}
	return o
}

// sharedTxn depends on shared keys, and changes them and keys of this worker.
func (s *stream) sharedTxn() operation {
	var o operation
	if s.random.IntN(4) == 0 {
		o = s.deleteDirectory()
		o.op = ledger.OpTxn
	} else {
		o = operation{seq: s.seq, op: ledger.OpTxn, edits: []edit{s.putShared()}}
	}
	for _, e := range []edit{s.putShared(), {key: s.sharedKey(), remove: true, previous: true}, s.put(s.freshKey())} {
		taken := slices.ContainsFunc(o.edits, func(other edit) bool { return other.key == e.key })
		if len(o.edits) < maxTxnEdits && !taken {
			o.edits = append(o.edits, e)
		}
	}
	first := &o.edits[0]
	switch {
	case !first.remove && s.random.IntN(4) == 0:
		first.keep = s.keeps()
		o.guards = []guard{unmodified(first.key)}
	case s.random.IntN(2) == 0:
		o.guards = []guard{drawGuard(s.random, first.key)}
	default:
		o.guards = []guard{drawGuard(s.random, s.sharedKey())}
	}
	if s.random.IntN(3) == 0 {
		o.guards = append(o.guards, drawGuard(s.random, s.sharedKey()))
	}
	o.nested = s.random.IntN(8) == 0
	return o
}

// sessionStep makes the next operation of a session, as programs use them for locks: grant a lease, attach keys, revoke the lease.
func (s *stream) sessionStep() operation {
	if s.session == 0 {
		o := s.grant()
		s.session = o.lease
		return o
	}
	lease := s.session
	if s.random.IntN(3) == 0 {
		s.session = 0
		return operation{seq: s.seq, op: ledger.OpRevoke, lease: lease}
	}
	e := s.putShared()
	e.lease = lease
	return s.single(e)
}
