package kubediff_test

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

func key(path string, revision int64, uid string) kubediff.Key {
	return kubediff.Key{Path: path, Revision: revision, UID: uid, Opaque: uid == ""}
}

func configMap(name string, revision int64, uid string) kubediff.Object {
	return kubediff.Object{Resource: "configmaps", Namespace: "shop", Name: name, UID: uid, Revision: revision}
}

func keyspace(revision int64, keys ...kubediff.Key) kubediff.Keyspace {
	return kubediff.Keyspace{Revision: revision, Keys: keys}
}

// The possible results for one object.
const (
	same    = "same"
	lost    = "lost"
	changed = "changed"
	missing = "missing"
)

func kindsOf(c kubediff.Comparison) []string {
	kinds := slices.Repeat([]string{same}, c.Same)
	kinds = append(kinds, slices.Repeat([]string{lost}, len(c.Lost))...)
	kinds = append(kinds, slices.Repeat([]string{changed}, len(c.Changed))...)
	return append(kinds, slices.Repeat([]string{missing}, len(c.Missing))...)
}

func TestCompare(t *testing.T) {
	a5 := key("configmaps/shop/a", 5, "ua")
	a7 := key("configmaps/shop/a", 7, "ua")
	encrypted := key("secrets/shop/s", 6, "")
	secret := kubediff.Object{Resource: "secrets", Namespace: "shop", Name: "s", UID: "us", Revision: 6}
	older := secret
	older.Revision = 4
	for name, c := range map[string]struct {
		before kubediff.Keyspace
		after  kubediff.Keyspace
		listed []kubediff.Object
		want   []string
	}{
		"listed unchanged":             {keyspace(9, a5), keyspace(9, a5), []kubediff.Object{configMap("a", 5, "ua")}, []string{same}},
		"not listed":                   {keyspace(9, a5), keyspace(9, a5), nil, []string{missing}},
		"listed in an old state":       {keyspace(9, a7), keyspace(9, a7), []kubediff.Object{configMap("a", 5, "ua")}, []string{changed}},
		"listed at a later revision":   {keyspace(9, a5), keyspace(9, a5), []kubediff.Object{configMap("a", 12, "ua")}, []string{changed}},
		"listed but not stored":        {keyspace(9), keyspace(9), []kubediff.Object{configMap("a", 5, "ua")}, []string{lost}},
		"not stored, later revision":   {keyspace(9), keyspace(9), []kubediff.Object{configMap("b", 12, "ub")}, []string{lost}},
		"same name, different UID":     {keyspace(9, a5), keyspace(9, a5), []kubediff.Object{configMap("a", 3, "old")}, []string{lost, missing}},
		"same revision, other object":  {keyspace(9, a5), keyspace(9, a5), []kubediff.Object{configMap("b", 5, "ub")}, []string{lost, missing}},
		"concurrent write, new state":  {keyspace(5, a5), keyspace(7, a7), []kubediff.Object{configMap("a", 7, "ua")}, []string{same}},
		"concurrent write, old state":  {keyspace(5, a5), keyspace(7, a7), []kubediff.Object{configMap("a", 5, "ua")}, []string{same}},
		"concurrent create":            {keyspace(5), keyspace(7, a7), []kubediff.Object{configMap("a", 7, "ua")}, nil},
		"two concurrent writes":        {keyspace(5, a5), keyspace(7, a7), []kubediff.Object{configMap("a", 6, "ua")}, nil},
		"lost, and revision reused":    {keyspace(5), keyspace(9), []kubediff.Object{configMap("a", 7, "ua")}, []string{lost}},
		"deleted before it was listed": {keyspace(5, a5), keyspace(6), nil, nil},
		"created after it was listed":  {keyspace(5), keyspace(7, a7), nil, nil},
		"encrypted":                    {keyspace(9, encrypted), keyspace(9, encrypted), []kubediff.Object{secret}, []string{same}},
		"encrypted, in an old state":   {keyspace(9, encrypted), keyspace(9, encrypted), []kubediff.Object{older}, []string{changed}},
		"resource that is not stored":  {keyspace(9), keyspace(9), []kubediff.Object{{Resource: "componentstatuses", Name: "etcd-0"}}, nil},
		"listed in two groups": {
			keyspace(9), keyspace(9), []kubediff.Object{configMap("a", 5, "ua"), configMap("a", 5, "ua")}, []string{lost},
		},
		"key that is not an object": {
			keyspace(9, key("ranges/serviceips", 5, "")), keyspace(9, key("ranges/serviceips", 5, "")), nil, nil,
		},
	} {
		if got := kindsOf(kubediff.Compare(c.before, c.after, c.listed)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
