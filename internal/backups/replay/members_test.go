package replay

import (
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
)

func TestMembersWithoutADatabase(t *testing.T) {
	const store = `{"Root":{"Children":{"0":{"Children":{"members":{"Children":{"a":{"Children":{` +
		`"raftAttributes":{"Value":"{\"peerURLs\":[\"http://a\"]}"}}}}}}}}}}`
	data := marshal(&raftpb.Snapshot{Data: []byte(store)})
	file := protowire.AppendVarint([]byte{1 << 3}, uint64(crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))))
	snapDir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(snapDir, "0000000000000002-0000000000000009.snap"), protowire.AppendBytes(append(file, 2<<3|2), data),
		0o600))
	l := newLog().change(raftpb.ConfChangeRemoveNode, 2)
	for layout, want := range map[memberfiles.Layout][]identity.MemberID{
		{WALDir: stopped(t, 1, l, l.last())}:    {1, 3},
		{WALDir: stopped(t, 1, l, l.last()-1)}:  {1, 2, 3},
		{SnapDir: snapDir, WALDir: t.TempDir()}: {0xa},
		{WALDir: t.TempDir()}:                   nil,
	} {
		files, err := memberfiles.Read(layout, nil)
		check(t, err)
		var got []identity.MemberID
		for _, m := range Members(files) {
			got = append(got, m.ID)
		}
		files.Close()
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
