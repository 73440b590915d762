// Package v2keys counts the keys that clients have written with the v2 API of etcd 3.5 and earlier.
package v2keys

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// v2Root is the prefix of user keys in the v2 store (StoreKeysPrefix in etcd 3.5's server/etcdserver/server.go).
const v2Root = "/1/"

// Count returns the number of v2 API keys in the database's data directory, or 0 if the database is not in one. etcd keeps these keys in
// memory and persists them in the newest snapshot file and the WAL. The number is approximate, because keys may have expired.
// walDir is empty if the WAL is in the data directory.
func Count(database, walDir string) int64 {
	if !strings.HasSuffix(filepath.ToSlash(database), "/snap/db") {
		return 0
	}
	snap := filepath.Dir(database)
	keys := map[string]bool{}
	if files := glob.In(snap, "*.snap"); len(files) > 0 {
		addSnapshotKeys(keys, files[len(files)-1]) // the names start with the term and index, so the last is the newest
	}
	for _, log := range glob.In(cmp.Or(walDir, filepath.Join(snap, "..", "wal")), "*.wal") {
		if data, err := os.ReadFile(log); err == nil {
			applyV2Log(keys, data)
		}
	}
	return int64(len(keys))
}

// v2Node is a key or a directory in the JSON form of the v2 store (server/etcdserver/api/v2store/node.go).
type v2Node struct {
	Path     string
	Children map[string]v2Node // nil for a key
}

// addSnapshotKeys adds the keys in a snapshot file to keys. An unreadable file is ignored.
func addSnapshotKeys(keys map[string]bool, file string) {
	data, err := os.ReadFile(file)
	if err != nil {
		return
	}
	snapshot := protofield.First(data, 2).Bytes  // snappb.Snapshot.data
	store := protofield.First(snapshot, 1).Bytes // raftpb.Snapshot.data
	var stored struct{ Root v2Node }
	if json.Unmarshal(store, &stored) != nil {
		return
	}
	var add func(v2Node)
	add = func(node v2Node) {
		if node.Children == nil && strings.HasPrefix(node.Path, v2Root) {
			keys[node.Path] = true
		}
		for _, child := range node.Children {
			add(child)
		}
	}
	add(stored.Root)
}

// applyV2Log applies the v2 API requests in a WAL file to keys. Instead of decoding the WAL, it searches for v2Root, which starts
// a request's path, and then looks back for the method field, which directly precedes the path (etcdserverpb.Request in etcd 3.5).
func applyV2Log(keys map[string]bool, log []byte) {
	const (
		methodField    = 2
		pathField      = 3
		dirField       = 5
		methodTag      = 0x12 // the protobuf tag of methodField
		maxHeaderBytes = 11   // the method's tag and length, "DELETE", and the path's tag and length
	)
	for {
		pathStart := bytes.Index(log, []byte(v2Root))
		if pathStart < 0 {
			return
		}
		for start := max(pathStart-maxHeaderBytes, 0); start < pathStart; start++ {
			if log[start] != methodTag {
				continue
			}
			method := protofield.First(log[start:], methodField).Bytes
			path := string(protofield.First(log[start:], pathField).Bytes)
			isDir := protofield.First(log[start:], dirField).Varint != 0
			switch string(method) {
			case "PUT", "POST":
				if !isDir {
					keys[path] = true
				}
			case "DELETE":
				for key := range keys {
					if key == path || strings.HasPrefix(key, path+"/") {
						delete(keys, key)
					}
				}
			}
		}
		log = log[pathStart+len(v2Root):]
	}
}
