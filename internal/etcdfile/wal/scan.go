package wal

import (
	"bytes"
	"os"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// FileBytes is the space that etcd allocates for a file, and the size at which it starts a new one (SegmentSizeBytes).
	FileBytes = 64_000_000
	// runBytes limits a run, so that reading a few entries does not require reading a whole file.
	runBytes = 4 << 20
)

// scanner builds a Log from its files.
type scanner struct {
	*Log
	file     int
	checksum uint32
	// extends is set if the next entry may be added to the last run.
	extends bool
	// stateCommit is the commit index in the last hard state.
	stateCommit uint64
	// hasStartup is set once Startup is final.
	hasStartup bool
}

// scan processes the records of one file.
func (s *scanner) scan(file int, content []byte) {
	s.file = file
	s.extends = false
	isLast := file == len(s.files)-1
	head, hasHead := parseRecord(content, 0)
	if file > 0 && (sequenceOf(s.files[file]) != sequenceOf(s.files[file-1])+1 || hasHead && head.checksum != s.checksum) {
		s.endStartup(s.reactionToBreak(hasHead))
		s.damaged(0) // the end of the previous file, or a whole file, is missing
	}
	s.checksum = head.checksum
	var previous uint64
	for offset := 0; ; {
		r, ok := parseRecord(content, offset)
		if ok && r.follows(s.checksum) && r.isPlausible(offset, previous) && s.add(r, offset) {
			s.checksum = r.checksum
			offset = r.end
			previous = r.kind
			continue
		}
		if offset > 0 && (isZero(content[offset:]) || isLast && s.endsWithPartialWrite(content, offset)) {
			if isLast {
				s.end(content, offset)
			}
			return
		}
		s.endStartup(s.reactionTo(content, offset))
		s.damaged(offset)
		if offset, s.checksum, ok = resynchronize(content, offset); !ok {
			return
		}
		previous = checksumRecord
	}
}

// endsWithPartialWrite reports whether the invalid record at offset in the last file is one that etcd never finished writing. Such a record
// has not been acknowledged.
func (s *scanner) endsWithPartialWrite(content []byte, offset int) bool {
	return isTorn(content, offset, s.checksum) || isCutOff(content, offset) && s.grewByWriting(content) || s.isBeingWritten(content, offset)
}

// grewByWriting reports whether etcd's last write to the last file can have determined its size. That is so if the write has passed the
// allocated space, or if etcd has given up that space to repair the file, of which it then keeps a copy (Repair in storage/wal).
func (s *scanner) grewByWriting(content []byte) bool {
	_, err := os.Lstat(s.files[s.file].Name() + BrokenSuffix)
	return len(content) >= FileBytes || err == nil
}

// end records how the last file ends. Its valid records end at offset.
func (s *scanner) end(content []byte, offset int) {
	s.MayContinue = offset >= FileBytes
	s.CutShort = len(content)-offset < lengthBytes && !s.grewByWriting(content) && !s.Running
	if !isZero(content[offset:]) {
		s.endStartup(s.reactionTo(content, offset))
	}
}

// isBeingWritten reports whether a running member has changed the file at offset since it was read, or may be about to.
func (s *scanner) isBeingWritten(content []byte, offset int) bool {
	if !s.Running {
		return false
	}
	if _, _, hasMore := resynchronize(content, offset); !hasMore {
		return true
	}
	now := make([]byte, len(content)-offset)
	n, _ := s.files[s.file].ReadAt(now, int64(offset)) // after an error, the record counts as corrupt
	r, ok := parseRecord(now[:n], 0)
	return ok && r.follows(s.checksum)
}

// damaged records damage. The lost records may have replaced any entry that was not committed.
func (s *scanner) damaged(offset int) {
	s.Damage = append(s.Damage, Damage{File: s.files[s.file].Name(), Offset: offset, Previous: s.Last()})
	s.truncate(s.Commit + 1)
	s.extends = false
}

// add processes a verified record. It returns false if the record makes no sense at this point.
func (s *scanner) add(r record, offset int) bool {
	switch r.kind {
	case metadataRecord:
		member, cluster := parseMetadata(r.data)
		if s.Member != 0 && (member != s.Member || cluster != s.Cluster) {
			return false
		}
		s.Member = member
		s.Cluster = cluster
	case stateRecord:
		s.stateCommit = protofield.First(r.data, 3).Varint
		s.Commit = max(s.Commit, s.stateCommit)
		s.LastTerm = max(s.LastTerm, protofield.First(r.data, 1).Varint)
	case snapshotRecord:
		s.addSnapshot(Position{Index: protofield.First(r.data, 1).Varint, Term: protofield.First(r.data, 2).Varint})
		for _, id := range parseVoters(protofield.First(r.data, 3).Bytes) {
			s.Voters[id] = true
		}
	case entryRecord:
		return s.addEntry(parseEntry(r.data), r, offset)
	}
	return true
}

// addEntry adds an entry, which replaces any entries with the same or a higher index.
func (s *scanner) addEntry(e Entry, r record, offset int) bool {
	const maxIndex = 1 << 62 // so that no arithmetic overflows
	if e.Index == 0 || e.Index > maxIndex || e.Term == 0 {
		return false
	}
	for i := len(s.Damage) - 1; i >= 0 && s.Damage[i].Next == 0; i-- {
		s.Damage[i].Next = e.Index
	}
	s.truncate(e.Index)
	s.LastTerm = max(s.LastTerm, e.Term)
	if version := e.ClusterVersion(); version != "" {
		s.Version = version
		s.VersionIndex = e.Index
	}
	if e.Type == EntryConfChange {
		s.Changes = append(s.Changes, Entry{Position: e.Position, Type: e.Type, Data: bytes.Clone(e.Data)})
	}
	if n := len(s.runs); n > 0 && s.extends {
		if last := &s.runs[n-1]; last.last+1 == e.Index && last.term == e.Term && r.end-last.start <= runBytes {
			last.last = e.Index
			last.end = r.end
			return true
		}
	}
	s.runs = append(s.runs, run{first: e.Index, last: e.Index, term: e.Term, file: s.file, start: offset, end: r.end, checksum: s.checksum})
	s.extends = true
	return true
}

// addSnapshot processes a Raft snapshot. One that matches no entry has come from the leader. It replaces the entries that were not
// committed, although they stay in the file.
func (s *scanner) addSnapshot(p Position) {
	if p.Index == 0 { // every WAL starts with this one
		return
	}
	if s.Term(p.Index) != p.Term && p.Index > s.Commit {
		s.truncate(s.Commit + 1)
	}
	// A cluster's first leader has term 2, so only etcdutl writes a snapshot in term 1.
	s.Restored = s.Restored || p.Term == 1
	s.Commit = max(s.Commit, p.Index)
	s.snapshots = append(s.snapshots, p)
}

// truncate removes the entries from index on.
func (s *scanner) truncate(index uint64) {
	if n := len(s.runs); n > 0 && s.runs[n-1].last < index {
		return
	}
	s.extends = false
	s.Changes = slices.DeleteFunc(s.Changes, func(e Entry) bool { return e.Index >= index })
	s.runs = slices.DeleteFunc(s.runs, func(r run) bool { return r.first >= index })
	if n := len(s.runs); n > 0 {
		s.runs[n-1].last = min(s.runs[n-1].last, index-1)
	}
}
