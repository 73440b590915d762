//go:build integration

package offline

import (
	"crypto/sha256"
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
)

func TestLookup(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	client := server.Client
	recoverytest.Fill(t, ctx, client, 50)
	path := filepath.Join(t.TempDir(), "backup.db")
	recoverytest.SaveSnapshot(t, ctx, client, path)
	w := testWorker(t, "serve")

	live, err := client.Get(ctx, "", clientv3.WithPrefix())
	recoverytest.Check(t, err)
	var puts []Put
	for _, kv := range live.Kvs {
		puts = append(puts, Put{Revision: kv.ModRevision, Key: kv.Key, Digest: sha256.Sum256(kv.Value)})
	}
	for name, change := range map[string]func(*Put){
		"nothing":  func(*Put) {},
		"revision": func(p *Put) { p.Revision-- },
		"key":      func(p *Put) { p.Key = []byte("other") },
		"value":    func(p *Put) { p.Digest[0]++ },
	} {
		changed := slices.Clone(puts)
		change(&changed[len(changed)/2])
		if got, err := Contains(ctx, w, path, changed); got != (name == "nothing") || err != nil {
			t.Errorf("%s changed: got %v, %v; want true only if nothing changed", name, got, err)
		}
	}

	members, err := client.MemberList(ctx)
	recoverytest.Check(t, err)
	member := members.Members[0]
	if urls, err := ClientURLs(ctx, w, path); err != nil || !slices.Equal(urls[identity.MemberID(member.ID)], member.ClientURLs) {
		t.Errorf("got %v, %v; want %v", urls, err, member.ClientURLs)
	}
}
