package wal

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// fileBytes is the size at which etcd starts a new file (SegmentSizeBytes).
	fileBytes = 64_000_000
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
}

// scan processes the records of one file.
func (s *scanner) scan(file int, content []byte) {
	s.file = file
	s.extends = false
	isLast := file == len(s.files)-1
	head, hasHead := parseRecord(content, 0)
	if file > 0 && (sequenceOf(s.files[file]) != sequenceOf(s.files[file-1])+1 || hasHead && head.checksum != s.checksum) {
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
		if offset > 0 && (isZero(content[offset:]) || isLast && (isTorn(content, offset, s.checksum) || s.isBeingWritten(content, offset))) {
			s.MayContinue = isLast && offset >= fileBytes
			return
		}
		s.damaged(offset)
		if offset, s.checksum, ok = resynchronize(content, offset); !ok {
			return
		}
		previous = checksumRecord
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
	s.Damage = append(s.Damage, Damage{File: s.files[s.file].Name(), Offset: offset})
	s.truncate(s.Commit + 1)
	s.extends = false
}

// add processes a verified record. It returns false if the record makes no sense at this point.
func (s *scanner) add(r record, offset int) bool {
	switch r.kind {
	case metadataRecord:
		member := identity.MemberID(protofield.First(r.data, 1).Varint)
		cluster := identity.ClusterID(protofield.First(r.data, 2).Varint)
		if s.Member != 0 && (member != s.Member || cluster != s.Cluster) {
			return false
		}
		s.Member = member
		s.Cluster = cluster
	case stateRecord:
		s.Commit = max(s.Commit, protofield.First(r.data, 3).Varint)
	case snapshotRecord:
		s.addSnapshot(Position{Index: protofield.First(r.data, 1).Varint, Term: protofield.First(r.data, 2).Varint})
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
	s.runs = slices.DeleteFunc(s.runs, func(r run) bool { return r.first >= index })
	if n := len(s.runs); n > 0 {
		s.runs[n-1].last = min(s.runs[n-1].last, index-1)
	}
}
