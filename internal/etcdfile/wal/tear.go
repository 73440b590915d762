package wal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"path"

	"google.golang.org/protobuf/encoding/protowire"
)

// BrokenSuffix is appended to a file's name for the copy that etcd makes before it repairs the file (Repair in server/storage/wal).
const BrokenSuffix = ".broken"

const (
	// tornRecordBytes is the length that a torn record announces. It leaves at least one sector of the frame unwritten.
	tornRecordBytes = 2048
	// minTornBytes is the least that is written of the frame. It is enough for the headers and the mark.
	minTornBytes = 64
)

// Newest returns the last WAL file among slash-separated paths, or "" if there is none.
func Newest(paths []string) (newest string) {
	for _, p := range paths {
		if name := path.Base(p); fileName.MatchString(name) && name > path.Base(newest) {
			newest = p
		}
	}
	return newest
}

// Tear returns the content of a WAL's last file as if the power had failed during one more write: after the last complete record, the
// first sectors of an entry record are written, and the rest of its frame is zero. etcd takes that for a torn write (isTornEntry in
// server/storage/wal/decoder.go).
//
// The written part is torn[start:end], and contains mark. It replaces a record that was already incomplete. Tear may modify content, and
// returns an error if the file is corrupt.
func Tear(content []byte, mark uint64) (torn []byte, start, end int, _ error) {
	head, _ := parseRecord(content, 0)
	checksum := head.checksum
	var last Position
	for r, ok := parseRecord(content, 0); ok && r.follows(checksum); r, ok = parseRecord(content, start) {
		if r.kind == entryRecord {
			last = parseEntry(r.data).Position
		}
		checksum = r.checksum
		start = r.end
	}
	isEnd := isZero(content[start:]) || isTorn(content, start, checksum) || isCutOff(content, start)
	if start == 0 || !isEnd {
		return nil, 0, 0, fmt.Errorf("the file is corrupt at offset %d", start)
	}
	frame := entryFrame(Position{Index: last.Index + 1, Term: last.Term}, checksum, mark)
	clear(content[start:])
	// After a repair, and when it is full, a file has no space left that was allocated in advance.
	torn = append(content, make([]byte, max(0, start+len(frame)-len(content)))...)
	end = (start + minTornBytes + sectorBytes - 1) / sectorBytes * sectorBytes
	copy(torn[start:end], frame)
	return torn, start, end, nil
}

// entryFrame returns the frame of an entry record whose data repeats mark. The record has the previous record's checksum, so it is never
// valid.
func entryFrame(p Position, checksum uint32, mark uint64) []byte {
	frame := binary.LittleEndian.AppendUint64(nil, tornRecordBytes)
	number := func(field protowire.Number, value uint64) {
		frame = protowire.AppendVarint(protowire.AppendTag(frame, field, protowire.VarintType), value)
	}
	rest := func(field protowire.Number) { // starts a field that fills the frame
		const sizeBytes = 2
		frame = protowire.AppendTag(frame, field, protowire.BytesType)
		frame = protowire.AppendVarint(frame, uint64(lengthBytes+tornRecordBytes-len(frame)-sizeBytes))
	}
	number(1, entryRecord)
	number(2, uint64(checksum))
	rest(3)
	number(1, EntryNormal)
	number(2, p.Term)
	number(3, p.Index)
	rest(4)
	frame = append(frame, bytes.Repeat(fmt.Appendf(nil, "%016x", mark), tornRecordBytes/16)...)
	return frame[:lengthBytes+tornRecordBytes]
}
