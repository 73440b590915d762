package memberfiles

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// Age gives a copy of a young member's files what those of a long-running member have: a further WAL file, and a Raft snapshot. etcd serves
// the same data from them. Age leaves corrupt files as they are. f is outdated afterwards.
func (f *Files) Age() error {
	if f.WAL == nil || len(f.WAL.Damage) > 0 || !f.Database.IsIntact() {
		return nil
	}
	index := min(f.Database.RaftIndex, f.WAL.Startup.Commit)
	term := f.WAL.Term(index)
	// A restored member has a snapshot. Its database may not describe the members, because etcd 3.4 keeps those of the backup.
	hasSnapshot := slices.ContainsFunc(f.WAL.Startup.Snapshots, func(p wal.Position) bool { return p.Index > 0 })
	hasLaterMembers := slices.ContainsFunc(f.WAL.Changes, func(e wal.Entry) bool { return e.Index > index && e.Index <= f.Database.RaftIndex })
	if term == 0 || hasSnapshot || hasLaterMembers {
		return f.WAL.Cut(nil)
	}
	var members protoMessage // a raftpb.ConfState
	for _, m := range f.Database.Members {
		if m.Learner {
			members = members.number(2, uint64(m.ID))
		} else {
			members = members.number(1, uint64(m.ID))
		}
	}
	store, err := f.encodeV2Store()
	if err != nil {
		return err
	}
	snapshot := protoMessage{}.bytes(1, store).bytes(2, protoMessage{}.bytes(1, members).number(2, index).number(3, term))
	file := protoMessage{}.number(1, uint64(crc32.Checksum(snapshot, crc32.MakeTable(crc32.Castagnoli)))).bytes(2, snapshot)
	if err := os.WriteFile(filepath.Join(f.SnapDir, fmt.Sprintf("%016x-%016x.snap", term, index)), file, 0o600); err != nil {
		return err
	}
	return f.WAL.Cut(protoMessage{}.number(1, index).number(2, term).bytes(3, members))
}

// protoMessage is an encoded protobuf message, to which its methods append a field.
type protoMessage []byte

func (m protoMessage) number(field protowire.Number, value uint64) protoMessage {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), value)
}

func (m protoMessage) bytes(field protowire.Number, value []byte) protoMessage {
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), value)
}

// encodeV2Store returns a v2 store with the database's members and version, which etcd 3.5 and earlier read from a Raft snapshot
// (server/etcdserver/api/membership/storev2.go).
func (f *Files) encodeV2Store() (_ []byte, err error) {
	type node struct {
		Path     string
		Value    string
		Children map[string]*node // nil for a key
	}
	root := &node{Path: "/"}
	put := func(value string, names ...string) {
		at := root
		for _, name := range slices.Concat([]string{v2ClusterDir}, names) {
			if at.Children == nil {
				at.Children = map[string]*node{}
			}
			if at.Children[name] == nil {
				at.Children[name] = &node{Path: path.Join(at.Path, name)}
			}
			at = at.Children[name]
		}
		at.Value = value
	}
	for _, m := range f.Database.Members {
		urls, urlsErr := json.Marshal(m.PeerURLs)
		name, nameErr := json.Marshal(m.Name)
		err = errors.Join(err, urlsErr, nameErr)
		put(fmt.Sprintf(`{"peerURLs":%s,"isLearner":%t}`, urls, m.Learner), "members", m.ID.String(), "raftAttributes")
		put(fmt.Sprintf(`{"name":%s}`, name), "members", m.ID.String(), "attributes")
	}
	if version := f.Database.ClusterVersion; version != "" {
		put(version, "version")
	}
	store, storeErr := json.Marshal(struct{ Root *node }{Root: root})
	return store, errors.Join(err, storeErr)
}
