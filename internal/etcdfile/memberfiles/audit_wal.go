package memberfiles

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// maxCompared is the number of entries before the database's index that are compared with the database.
const maxCompared = 10_000

// appliedLog is a WAL that has the last entry that a database has applied.
type appliedLog struct {
	*wal.Log
	// first and last limit the consecutive entries around applied.
	first, applied, last uint64
	// mayLackLastWrite is set because etcd 3.5.0 to 3.5.2 can store an entry's index without its write (etcd-io/etcd#13766).
	mayLackLastWrite bool
}

// logOf returns nil if the WAL is behind the database, has been purged beyond it, or may belong to a different history.
func (f *Files) logOf(d *Database, directory *dbpages.Directory) *appliedLog {
	if f.WAL == nil || directory == nil || !slices.Contains(d.MemberIDs(), f.WAL.Member) {
		return nil
	}
	l := &appliedLog{Log: f.WAL, applied: directory.Index}
	l.first, l.last = f.WAL.Span(l.applied)
	l.mayLackLastWrite = etcdversion.MayLackLastWrite(d.ClusterVersion)
	if l.last == 0 || directory.Term != 0 && directory.Term != f.WAL.Term(l.applied) {
		return nil
	}
	return l
}

// write is a put or a deletion in a request.
type write struct {
	key, end []byte
	put      *pb.PutRequest // nil for a deletion
}

// writesOf returns every write that a request may make, other than the deletions of a lease's keys.
func writesOf(r *pb.InternalRaftRequest) []write {
	return appendWrites(nil, r.GetPut(), r.GetDeleteRange(), r.GetTxn())
}

func appendWrites(all []write, put *pb.PutRequest, deletion *pb.DeleteRangeRequest, txn *pb.TxnRequest) []write {
	if put != nil {
		all = append(all, write{key: put.GetKey(), put: put})
	}
	if deletion != nil {
		all = append(all, write{key: deletion.GetKey(), end: deletion.GetRangeEnd()})
	}
	for _, op := range slices.Concat(txn.GetSuccess(), txn.GetFailure()) {
		all = appendWrites(all, op.GetRequestPut(), op.GetRequestDeleteRange(), op.GetRequestTxn())
	}
	return all
}

// unconditional is the condition of a write that does not depend on its key's mod revision.
const unconditional = -1

// conditionOf returns the mod revision that a request requires of the key that it writes, where 0 means that the key must not exist. ok is
// false for a request that can fail for any other reason than that, an alarm or a missing permission.
func conditionOf(r *pb.InternalRaftRequest, writes []write) (modRevision int64, ok bool) {
	if len(writes) != 1 || len(writes[0].end) > 0 {
		return 0, false
	}
	if put := writes[0].put; put.GetLease() != 0 || put.GetIgnoreLease() || put.GetIgnoreValue() {
		return 0, false
	}
	txn := r.GetTxn()
	if txn == nil {
		return unconditional, true
	}
	success := txn.GetSuccess()
	isOneWrite := len(success) == 1 && (success[0].GetRequestPut() != nil || success[0].GetRequestDeleteRange() != nil)
	if len(txn.GetCompare()) != 1 || !isOneWrite {
		return 0, false
	}
	c := txn.GetCompare()[0]
	isOnKey := string(c.GetKey()) == string(writes[0].key) && len(c.GetRangeEnd()) == 0
	requiresRevision := c.GetTarget() == pb.Compare_MOD && c.GetResult() == pb.Compare_EQUAL && c.GetModRevision() >= 0
	return c.GetModRevision(), isOnKey && requiresRevision
}

// lastWrite is the last request that can have changed a key.
type lastWrite struct {
	index     uint64
	condition int64
	isPut     bool
	value     [sha256.Size]byte
	// mayBeRejected is set if authentication or an alarm may have been in effect.
	mayBeRejected bool
}

// isMissingFrom reports whether the write must have changed a key that nothing has changed since, but has not. r is the key's last record.
func (w lastWrite) isMissingFrom(r dbpages.Record) bool {
	switch {
	case w.mayBeRejected:
		return false
	case w.condition == unconditional && w.isPut:
		return !r.IsPut() || sha256.Sum256(r.Value) != w.value
	case w.condition == unconditional:
		return r.IsPut()
	case w.condition == 0:
		return w.isPut && !r.IsPut()
	}
	return r.IsPut() && r.Main == w.condition
}

// lastWrites returns the last write of the keys for which its outcome can be predicted. It reads only the term of the last applied entry,
// because a member that has lost the end of its WAL, or has been forced into a new cluster, reuses indexes in a later term.
func (l *appliedLog) lastWrites(isRestricted bool) (map[string]lastWrite, error) {
	last := map[string]lastWrite{}
	term := l.Term(l.applied)
	var lastRevocation, lastRelaxation uint64
	err := l.Read(max(l.first, l.applied-min(l.applied, maxCompared)), l.last, func(e wal.Entry) error {
		if e.Term < term || e.Kind() == wal.KeyRequest && e.Index > l.applied {
			return nil
		}
		r := e.Request()
		if r.GetAuthDisable() != nil || r.GetAlarm().GetAction() == pb.AlarmRequest_DEACTIVATE { // etcd 3.4 stores no index for these
			lastRelaxation = e.Index
		}
		if r.GetLeaseRevoke() != nil {
			lastRevocation = e.Index
		}
		writes := writesOf(r)
		for _, w := range writes {
			delete(last, string(w.key))
			if len(w.end) > 0 {
				maps.DeleteFunc(last, func(key string, _ lastWrite) bool { return w.covers(key) })
			}
		}
		if condition, ok := conditionOf(r, writes); ok && (e.Index < l.applied || !l.mayLackLastWrite) {
			put := writes[0].put
			last[string(writes[0].key)] = lastWrite{index: e.Index, condition: condition, isPut: put != nil, value: sha256.Sum256(put.GetValue())}
		}
		return nil
	})
	for key, w := range last {
		w.mayBeRejected = isRestricted || w.index < lastRelaxation
		last[key] = w
		if w.condition == 0 && w.index < lastRevocation { // the key may have existed, and have expired since
			delete(last, key)
		}
	}
	return last, err
}

// compareWithWAL requires the database to have the writes that its Raft index includes.
func (a *audit) compareWithWAL() string {
	if a.log == nil {
		return ""
	}
	writes, err := a.log.lastWrites(a.mayRejectWrites())
	if err != nil || len(writes) == 0 { // a WAL that changes or cannot be read is no evidence
		return ""
	}
	a.confirmWrites(writes)
	current := map[string]dbpages.Record{}
	for r := range a.records(0) {
		if _, isWritten := writes[string(r.Key)]; isWritten {
			current[string(r.Key)] = r
		}
	}
	var missing uint64
	for key, w := range writes {
		if w.isMissingFrom(current[key]) {
			missing = max(missing, w.index)
		}
	}
	if missing == 0 {
		return ""
	}
	return fmt.Sprintf("the write at index %d of its WAL is missing or changed, although it has applied index %d", missing, a.log.applied)
}

// mayRejectWrites reports whether authentication or an alarm may be in effect.
func (a *audit) mayRejectWrites() bool {
	alarms, hasAlarms := a.directory.Bucket("alarm")
	auth, hasAuth := a.directory.Bucket("auth")
	isEnabled := slices.ContainsFunc(auth, func(p dbpages.Pair) bool { return string(p.Key) == "authEnabled" && string(p.Value) != "\x00" })
	isUnknown := !hasAlarms || !hasAuth
	return isUnknown || len(alarms) > 0 || isEnabled
}

// confirmWrites marks the puts as accepted whose record is in a page that is newer than the tree, unless the request was repeated later.
func (a *audit) confirmWrites(writes map[string]lastWrite) {
	confirmed := map[string]bool{}
	for leaf := range a.file.Leaves() {
		if !a.last.Before(leaf.Last) {
			continue
		}
		for r := range a.file.Records(leaf.Page) {
			w := writes[string(r.Key)]
			if w.isPut && r.Main > max(a.last.Main, a.directory.Compaction) && w.value == sha256.Sum256(r.Value) {
				confirmed[string(r.Key)] = true
			}
		}
	}
	if len(confirmed) == 0 {
		return
	}
	err := a.log.Read(a.log.applied+1, a.log.last, func(e wal.Entry) error {
		for _, w := range writesOf(e.Request()) {
			delete(confirmed, string(w.key))
		}
		return nil
	})
	for key := range confirmed {
		w := writes[key]
		w.mayBeRejected = w.mayBeRejected && err != nil
		writes[key] = w
	}
}
