package worker

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// v2Root is where the v2 store keeps the keys of users (server/etcdserver/server.go of etcd 3.5, StoreKeysPrefix).
const v2Root = "/1/"

// v2Keys counts the keys of the v2 API in the data directory to which a database belongs; 0 for a database that lies elsewhere. They are in
// memory, in the newest snapshot file of the member and in its log. The number is not exact: keys can have expired.
func v2Keys(database string) int64 {
	if !strings.HasSuffix(filepath.ToSlash(database), "/snap/db") {
		return 0
	}
	snap := filepath.Dir(database)
	keys := map[string]bool{}
	if files, _ := filepath.Glob(filepath.Join(snap, "*.snap")); len(files) > 0 {
		addStored(keys, files[len(files)-1]) // their names begin with term and index
	}
	logs, _ := filepath.Glob(filepath.Join(filepath.Dir(snap), "wal", "*.wal"))
	for _, log := range logs {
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

// addStored adds the keys of a snapshot file. One that cannot be read adds none.
func addStored(keys map[string]bool, file string) {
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

// applyV2Log applies the requests of the v2 API in a log. They are found by their path, which follows the method
// (etcdserverpb.Request of etcd 3.5).
func applyV2Log(keys map[string]bool, log []byte) {
	const methodTag, longestHead = 0x12, 11 // tag, length and name of DELETE, and those of the path
	for {
		at := bytes.Index(log, []byte(v2Root))
		if at < 0 {
			return
		}
		for start := max(at-longestHead, 0); start < at; start++ {
			if log[start] != methodTag {
				continue
			}
			method := protofield.First(log[start:], 2).Bytes
			path := string(protofield.First(log[start:], 3).Bytes)
			isDir := protofield.First(log[start:], 5).Varint != 0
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
		log = log[at+len(v2Root):]
	}
}
