package memberfiles

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// v2Root is the prefix of user keys in the v2 store (StoreKeysPrefix in etcd 3.5's server/etcdserver/server.go).
const v2Root = "/1/"

// V2Keys returns the number of keys that clients have written with the v2 API of etcd 3.5 and earlier. etcd keeps these keys in memory and
// persists them in the newest snapshot file and the WAL. The number is approximate, because keys may have expired.
func (f *Files) V2Keys() int64 {
	var newest wal.Position
	for p := range f.snapshots {
		if p.After(newest) {
			newest = p
		}
	}
	keys := map[string]bool{}
	data := f.snapshotData(newest)
	if len(data) == 0 {
		newest = wal.Position{}
	}
	addSnapshotKeys(keys, data)
	f.eachV2Request(newest.Index, func(r wal.V2) { applyV2(keys, r) }) // earlier requests would bring expired keys back
	return int64(len(keys))
}

// v2Node is a key or a directory in the JSON form of the v2 store (server/etcdserver/api/v2store/node.go).
type v2Node struct {
	Path     string
	Value    string
	Children map[string]v2Node // nil for a key
}

// v2StoreIn returns the root of the v2 store in a raftpb.Snapshot, or the zero value if that is invalid.
func v2StoreIn(snapshot []byte) v2Node {
	var stored struct{ Root v2Node }
	if json.Unmarshal(protofield.First(snapshot, 1).Bytes, &stored) != nil { // raftpb.Snapshot.data
		return v2Node{}
	}
	return stored.Root
}

// addSnapshotKeys adds the keys in a raftpb.Snapshot to keys. An invalid one is ignored.
func addSnapshotKeys(keys map[string]bool, snapshot []byte) {
	var add func(v2Node)
	add = func(node v2Node) {
		if node.Children == nil && strings.HasPrefix(node.Path, v2Root) {
			keys[node.Path] = true
		}
		for _, child := range node.Children {
			add(child)
		}
	}
	add(v2StoreIn(snapshot))
}

// applyV2 applies a request to keys.
func applyV2(keys map[string]bool, r wal.V2) {
	switch {
	case !strings.HasPrefix(r.Path, v2Root):
	case (r.Method == http.MethodPut || r.Method == http.MethodPost) && !r.IsDir:
		keys[r.Path] = true
	case r.Method == http.MethodDelete:
		for key := range keys {
			if key == r.Path || strings.HasPrefix(key, r.Path+"/") {
				delete(keys, key)
			}
		}
	}
}
