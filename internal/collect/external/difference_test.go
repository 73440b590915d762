package external

import (
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func stream(pairs ...ledger.KeyValue) ledger.Stream[ledger.KeyValue] {
	return func(yield func(ledger.KeyValue, error) bool) {
		for _, pair := range pairs {
			if !yield(pair, nil) {
				return
			}
		}
	}
}

func written(key string, create, mod int64) ledger.KeyValue {
	return ledger.KeyValue{Key: ledger.Key(key), Create: create, Mod: mod, Version: mod - create + 1}
}

func TestKeyspaceDiff(t *testing.T) {
	const pod, secret = "/registry/pods/default/web", "/registry/secrets/default/a"
	backup := stream(written("/a", 2, 2), written("/b", 3, 3), written(pod, 4, 5), written("/z", 6, 6))
	for name, c := range map[string]struct {
		running ledger.Stream[ledger.KeyValue]
		want    keyspaceDiff
	}{
		"no changes": {backup, keyspaceDiff{Revision: 6}},
		"new, changed and deleted keys": {
			stream(written("/b", 3, 9), written("/c", 8, 8), written(pod, 4, 10), written(secret, 11, 11)),
			keyspaceDiff{
				Revision: 11, New: 2, Changed: 2, Deleted: 2, Keys: []ledger.Key{"/a", "/z", "/b", pod, "/c"},
				Resources: map[string]report.Changes{"pods": {Changed: 1}, "secrets": {New: 1}}},
		},
		"different history": {
			stream(written("/a", 2, 2), written("/b", 4, 4), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{
				Other: true, Revision: 6, Changed: 1, Keys: []ledger.Key{"/b"}},
		},
		"later version with a different create revision": {
			stream(written("/a", 2, 2), written("/b", 4, 8), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{
				Other: true, Revision: 8, Changed: 1, Keys: []ledger.Key{"/b"}},
		},
		"old key missing from the backup": {
			stream(written("/a", 2, 2), written("/b", 3, 3), written("/c", 5, 8), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{
				Other: true, Revision: 8, New: 1, Keys: []ledger.Key{"/c"}},
		},
		"all keys deleted": {stream(), keyspaceDiff{
			Deleted: 4, Keys: []ledger.Key{"/a", "/b", pod, "/z"},
			Resources: map[string]report.Changes{"pods": {Deleted: 1}}}},
	} {
		t.Run(name, func(t *testing.T) {
			got := keyspaceDiff{restorePoint: 6, prefixes: kubernetesPrefixes(nil)}
			if err := got.count(backup, c.running); err != nil {
				t.Fatal(err)
			}
			got.Keys = firstKeys(got.Groups)
			got.Groups = nil
			got.prefixes = nil
			got.latestUnchanged = nil
			if c.want.restorePoint = 6; c.want.Keys == nil {
				c.want.Keys = []ledger.Key{}
			}
			if c.want.Resources == nil {
				c.want.Resources = map[string]report.Changes{}
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got  %+v\nwant %+v", got, c.want)
			}
		})
	}
}

func TestEventsAndLeasesAreRankedLast(t *testing.T) {
	for _, prefix := range []string{"/registry", "/registry/tenant", "/custom"} {
		event := prefix + "/events/shop/web.1"
		custom := prefix + "/example.com/events/shop/party" // a custom resource that is also named events
		lease := prefix + "/leases/kube-node-lease/n1"
		masterLease := prefix + "/masterleases/10.0.0.1"
		pod := prefix + "/pods/shop/web"
		diff := keyspaceDiff{restorePoint: 6, prefixes: kubernetesPrefixes(&recovery.Kubernetes{Prefix: prefix})}
		err := diff.count(
			stream(written(event, 2, 2), written(custom, 3, 3), written(lease, 4, 4), written(masterLease, 5, 5)),
			stream(written(lease, 4, 7), written(masterLease, 5, 8), written(pod, 9, 9)),
		)
		want := []ledger.Key{ledger.Key(custom), ledger.Key(pod), ledger.Key(event), ledger.Key(lease), ledger.Key(masterLease)}
		if got := firstKeys(diff.Groups); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
