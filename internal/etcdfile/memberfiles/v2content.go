package memberfiles

import (
	"net/http"
	"path"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// The top-level directories of the v2 store.
const (
	v2ClusterDir  = "0"
	v2KeysDir     = "1"
	v2AccountsDir = "2"
)

// v2Content is what clients of the v2 API have left in the files that etcd reads when it starts.
type v2Content struct {
	hasKeys, hasAccounts bool
	// requests counts the WAL entries that etcd 3.6 cannot replay.
	requests int
}

// v2Content follows etcd 3.6: IsMetaStoreOnly in its membership package, and v2ToV3Request in server/etcdserver/apply_v2.go.
func (f *Files) v2Content() (content v2Content) {
	start, data := f.startSnapshot()
	store := v2StoreIn(data)
	for name := range store.Children[v2KeysDir].Children {
		content.hasKeys = content.hasKeys || !strings.HasPrefix(name, "_") // etcd overlooks hidden keys
	}
	for _, dir := range store.Children[v2AccountsDir].Children {
		content.hasAccounts = content.hasAccounts || len(dir.Children) > 0
	}
	f.eachV2Request(start.Index, func(r wal.V2) {
		isAttributes, _ := path.Match("/0/members/*/attributes", r.Path) // the pattern is valid
		if r.Method == http.MethodPut && (isAttributes || r.Path == "/0/version") {
			return
		}
		content.requests++
		if r.Method == http.MethodPut || r.Method == http.MethodPost { // the next Raft snapshot may have the result
			content.hasKeys = content.hasKeys || strings.HasPrefix(r.Path, v2Root)
			content.hasAccounts = content.hasAccounts || strings.HasPrefix(r.Path, "/"+v2AccountsDir+"/")
		}
	})
	return content
}

// eachV2Request visits the WAL's v2 requests after an index, as far as they can be read.
func (f *Files) eachV2Request(after uint64, visit func(wal.V2)) {
	if f.WAL == nil {
		return
	}
	_ = f.WAL.Read(after+1, f.WAL.Last().Index, func(e wal.Entry) error { // WALProblem reports any damage
		if e.Kind() == wal.V2Request {
			visit(e.V2())
		}
		return nil
	})
}
