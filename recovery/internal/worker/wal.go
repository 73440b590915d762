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

	"github.com/dustin/go-humanize/english"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// readWAL inspects the WAL if the database is in a data directory. It sets source.LoggedVersion and warns about writes that are only in the
// WAL. An unreadable WAL is only a warning, because a restore does not need the WAL.
func readWAL(tx *bolt.Tx, source *recovery.Source, lg *zap.Logger) {
	memberDir, inDataDir := strings.CutSuffix(filepath.ToSlash(source.Path), "/snap/db")
	if !inDataDir {
		return
	}
	dir := filepath.Join(memberDir, "wal")
	writes := 0
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		source.Warnings = append(source.Warnings, "the data directory has no WAL (etcd may use a separate --wal-dir). "+
			"If the member crashed, a restore would lose any writes stored only in the WAL")
		return
	}
	err := catchPanic(func() error {
		meta := tx.Bucket(schema.Meta.Name())
		log, err := wal.OpenForRead(lg, dir, &walpb.Snapshot{
			Index: proto.Uint64(source.RaftIndex),
			Term:  proto.Uint64(decodeUint64(meta.Get(schema.MetaTermKeyName))),
		})
		if err != nil {
			return err
		}
		defer log.Close() //nolint:errcheck // it always fails for a WAL that was opened for reading
		metadata, _, entries, err := log.ReadAll()
		if err != nil && !errors.Is(err, wal.ErrSnapshotNotFound) { // most indexes have no snapshot record in the WAL
			return err
		}
		if metadata == nil { // ReadAll mistakes an invalid first record for the end of the WAL
			return errors.New("it has no valid header")
		}
		for _, entry := range entries {
			var request etcdserverpb.InternalRaftRequest
			if proto.Unmarshal(entry.GetData(), &request) == nil && (request.Put != nil || request.DeleteRange != nil || request.Txn != nil) {
				writes++
			}
			source.LoggedVersion = cmp.Or(clusterVersionOf(entry.GetData()), source.LoggedVersion)
		}
		return nil
	})
	if err != nil {
		source.Warnings = append(source.Warnings, fmt.Sprintf("the WAL cannot be read (%s), so the writes stored only in the WAL were not "+
			"counted. If the member crashed, a restore would lose them", shell.Escape(err.Error())))
	}
	if writes > 0 {
		source.Warnings = append(source.Warnings, fmt.Sprintf("a restore would lose %s stored only in the WAL. "+
			"If most members still have their original data directories, restart etcd from those directories instead. "+
			"Otherwise, recover the writes with `etcd-drill replay DATA-DIR --save FILE`",
			english.Plural(writes, "write", "")))
	}
}

// clusterVersionOf returns the cluster version that a WAL entry sets, or "" for any other entry. etcd 3.5 and older set the version as a v2
// key, with an etcdserverpb.Request that is either the entry itself or its field 2.
func clusterVersionOf(entry []byte) string {
	var request etcdserverpb.InternalRaftRequest
	if proto.Unmarshal(entry, &request) == nil && request.GetClusterVersionSet() != nil {
		return request.GetClusterVersionSet().GetVer()
	}
	const (
		v2RequestField = 2 // of an InternalRaftRequest
		pathField      = 3
		valueField     = 4
	)
	for _, v2 := range [][]byte{entry, protofield.First(entry, v2RequestField).Bytes} {
		if path := protofield.First(v2, pathField).Bytes; string(path) == "/0/version" {
			return string(protofield.First(v2, valueField).Bytes)
		}
	}
	return ""
}

// decodeUint64 decodes a big-endian integer from a bucket. It returns 0 if the value is missing or has the wrong length.
func decodeUint64(stored []byte) uint64 {
	if len(stored) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(stored)
}
