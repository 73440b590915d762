package worker

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// readLog reads the write-ahead log beside a database, if that is in a data directory. It finds nothing in a log that cannot be read.
func readLog(tx *bolt.Tx, source *recovery.Source, lg *zap.Logger) {
	member, inMember := strings.CutSuffix(filepath.ToSlash(source.Path), "/snap/db")
	if !inMember {
		return
	}
	dir, writes := filepath.Join(member, "wal"), 0
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		source.Warnings = append(source.Warnings, "this data directory has no write-ahead log (etcd's --wal-dir); if the member "+
			"crashed, a restore loses the writes that are only in the log")
		return
	}
	_ = survive(func() error { // the log is not needed for a restore
		meta := tx.Bucket(schema.Meta.Name())
		log, err := wal.OpenForRead(lg, dir, &walpb.Snapshot{
			Index: proto.Uint64(source.RaftIndex), Term: proto.Uint64(number(meta.Get(schema.MetaTermKeyName))),
		})
		if err != nil {
			return err
		}
		_, _, entries, err := log.ReadAll()
		if err != nil && !errors.Is(err, wal.ErrSnapshotNotFound) { // the log has a snapshot record only for some entries
			return errors.Join(err, log.Close())
		}
		for _, entry := range entries {
			var request etcdserverpb.InternalRaftRequest
			if proto.Unmarshal(entry.GetData(), &request) == nil && (request.Put != nil || request.DeleteRange != nil || request.Txn != nil) {
				writes++
			}
			source.LoggedVersion = cmp.Or(versionSet(entry.GetData()), source.LoggedVersion)
		}
		return log.Close()
	})
	if writes > 0 {
		source.Warnings = append(source.Warnings, fmt.Sprintf("a restore loses %d writes that are only in the write-ahead log; "+
			"if most members still have their original data directories, start etcd on those instead", writes))
	}
}

// versionSet returns the cluster version that an entry of the log sets; empty for any other entry. etcd 3.5 and older set it as a key of
// the v2 API, in an etcdserverpb.Request that is the entry or its field 2.
func versionSet(entry []byte) string {
	var request etcdserverpb.InternalRaftRequest
	if proto.Unmarshal(entry, &request) == nil && request.GetClusterVersionSet() != nil {
		return request.GetClusterVersionSet().GetVer()
	}
	for _, v2 := range [][]byte{entry, protofield.First(entry, 2).Bytes} {
		if path := protofield.First(v2, 3).Bytes; string(path) == "/0/version" {
			return string(protofield.First(v2, 4).Bytes)
		}
	}
	return ""
}

// number decodes a stored number; 0 if it is missing.
func number(stored []byte) uint64 {
	if len(stored) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(stored)
}
