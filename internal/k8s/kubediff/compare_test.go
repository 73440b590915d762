package kubediff_test

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

func key(path string, revision int64, uid string) kubediff.Key {
	return kubediff.Key{Path: path, Revision: revision, Meta: kubediff.Meta{UID: uid, Opaque: uid == ""}}
}

func configMap(name string, revision int64, uid string) kubediff.Object {
	return kubediff.Object{Resource: "configmaps", Namespace: "shop", Name: name, UID: uid, Revision: revision}
}

func reading(revision int64, keys ...kubediff.Key) kubediff.Keyspace {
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
	sealed := key("secrets/shop/s", 6, "")
	secret := kubediff.Object{Resource: "secrets", Namespace: "shop", Name: "s", UID: "us", Revision: 6}
	older := secret
	older.Revision = 4
	for name, c := range map[string]struct {
		before kubediff.Keyspace
		after  kubediff.Keyspace
		listed []kubediff.Object
		want   []string
	}{
		"listed as it is":              {reading(9, a5), reading(9, a5), []kubediff.Object{configMap("a", 5, "ua")}, []string{same}},
		"not listed":                   {reading(9, a5), reading(9, a5), nil, []string{missing}},
		"listed in an old state":       {reading(9, a7), reading(9, a7), []kubediff.Object{configMap("a", 5, "ua")}, []string{changed}},
		"listed from a lost future":    {reading(9, a5), reading(9, a5), []kubediff.Object{configMap("a", 12, "ua")}, []string{changed}},
		"listed and gone":              {reading(9), reading(9), []kubediff.Object{configMap("a", 5, "ua")}, []string{lost}},
		"listed, from a lost future":   {reading(9), reading(9), []kubediff.Object{configMap("b", 12, "ub")}, []string{lost}},
		"the name of another object":   {reading(9, a5), reading(9, a5), []kubediff.Object{configMap("a", 3, "old")}, []string{lost, missing}},
		"the revision of another":      {reading(9, a5), reading(9, a5), []kubediff.Object{configMap("b", 5, "ub")}, []string{lost, missing}},
		"written meanwhile, new state": {reading(5, a5), reading(7, a7), []kubediff.Object{configMap("a", 7, "ua")}, []string{same}},
		"written meanwhile, old state": {reading(5, a5), reading(7, a7), []kubediff.Object{configMap("a", 5, "ua")}, []string{same}},
		"created meanwhile":            {reading(5), reading(7, a7), []kubediff.Object{configMap("a", 7, "ua")}, nil},
		"written twice meanwhile":      {reading(5, a5), reading(7, a7), []kubediff.Object{configMap("a", 6, "ua")}, nil},
		"written and deleted":          {reading(5), reading(9), []kubediff.Object{configMap("a", 7, "ua")}, nil},
		"deleted before it was listed": {reading(5, a5), reading(6), nil, nil},
		"created after it was listed":  {reading(5), reading(7, a7), nil, nil},
		"encrypted":                    {reading(9, sealed), reading(9, sealed), []kubediff.Object{secret}, []string{same}},
		"encrypted, in an old state":   {reading(9, sealed), reading(9, sealed), []kubediff.Object{older}, []string{changed}},
		"stored nowhere":               {reading(9), reading(9), []kubediff.Object{{Resource: "componentstatuses", Name: "etcd-0"}}, nil},
		"listed in two groups": {
			reading(9), reading(9), []kubediff.Object{configMap("a", 5, "ua"), configMap("a", 5, "ua")}, []string{lost},
		},
		"without an object": {
			reading(9, key("ranges/serviceips", 5, "")), reading(9, key("ranges/serviceips", 5, "")), nil, nil,
		},
	} {
		if got := kindsOf(kubediff.Compare(c.before, c.after, c.listed)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
