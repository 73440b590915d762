package external

import (
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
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
		"no changes": {backup, keyspaceDiff{Difference: report.Difference{Revision: 6}}},
		"new, changed and deleted keys": {
			stream(written("/b", 3, 9), written("/c", 8, 8), written(pod, 4, 10), written(secret, 11, 11)),
			keyspaceDiff{Difference: report.Difference{
				Revision: 11, Changes: report.Changes{New: 2, Changed: 2, Deleted: 2}, Keys: []ledger.Key{"/a", "/b", "/c", pod, secret},
				Resources: map[string]report.Changes{"pods": {Changed: 1}, "secrets": {New: 1}},
			}},
		},
		"different history": {
			stream(written("/a", 2, 2), written("/b", 4, 4), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{Difference: report.Difference{
				Other: true, Revision: 6, Changes: report.Changes{Changed: 1}, Keys: []ledger.Key{"/b"},
			}},
		},
		"later version with a different create revision": {
			stream(written("/a", 2, 2), written("/b", 4, 8), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{Difference: report.Difference{
				Other: true, Revision: 8, Changes: report.Changes{Changed: 1}, Keys: []ledger.Key{"/b"},
			}},
		},
		"old key missing from the backup": {
			stream(written("/a", 2, 2), written("/b", 3, 3), written("/c", 5, 8), written(pod, 4, 5), written("/z", 6, 6)),
			keyspaceDiff{Difference: report.Difference{
				Other: true, Revision: 8, Changes: report.Changes{New: 1}, Keys: []ledger.Key{"/c"},
			}},
		},
		"all keys deleted": {stream(), keyspaceDiff{Difference: report.Difference{
			Changes: report.Changes{Deleted: 4}, Keys: []ledger.Key{"/a", "/b", pod, "/z"},
			Resources: map[string]report.Changes{"pods": {Deleted: 1}},
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			got := keyspaceDiff{restorePoint: 6}
			if err := got.count(backup, c.running); err != nil {
				t.Fatal(err)
			}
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
