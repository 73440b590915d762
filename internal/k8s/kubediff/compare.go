// Package kubediff compares the keys of an etcd with the objects that a Kubernetes API server, or a client of it, holds.
//
// It does no I/O. An object's resourceVersion is the revision at which its key was last written, so the comparison is exact and needs no
// list of resources.
package kubediff

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// Key is one key of an API server.
type Key struct {
	Path     string // below the prefix, for example "pods/shop/web-1"
	Revision int64  // at which it was last written
	Meta
	Foreign bool // its value is in no encoding of Kubernetes
}

// Reading holds all keys at one revision.
type Reading struct {
	Revision int64
	Keys     []Key
}

// Object is what an API server or a client holds about one object.
type Object struct {
	Resource             string // for example "configmaps" or "widgets.shop.example"
	Namespace, Name, UID string
	Revision             int64 // its resourceVersion
}

// String names the object as kubectl does.
func (o Object) String() string {
	return o.Resource + " " + path.Join(o.Namespace, o.Name)
}

// Comparison is the result of Compare, sorted by name.
type Comparison struct {
	Same int // keys of the first reading whose object is listed with the same revision and UID
	// Lost are objects that are listed and not in etcd, Changed are listed in another state than in etcd, Missing are in etcd and not listed.
	Lost    []Object
	Changed []Object
	Missing []Key
}

// Equal reports whether no difference was found.
func (c Comparison) Equal() bool { return len(c.Lost)+len(c.Changed)+len(c.Missing) == 0 }

// withoutObject are the resources whose keys no API request shows.
func withoutObject() []string { return []string{"ranges", "masterleases", "peerserverleases"} }

// Shown reports whether the key belongs to an object of the API.
func (k Key) Shown() bool {
	resource, _, _ := strings.Cut(k.Path, "/")
	return !slices.Contains(withoutObject(), resource)
}

// Resource returns the resource that the path names, for example "secrets" or "widgets.shop.example".
func (k Key) Resource() string {
	parts := strings.Split(k.Path, "/")
	if len(parts) > 2 && strings.Contains(parts[0], ".") { // a group, and then the resource
		return parts[1] + "." + parts[0]
	}
	return parts[0]
}

// Place returns the namespace and the name of the object: those in the value, or else the last elements of the path. The namespace
// of an object that has none is then not empty.
func (k Key) Place() (namespace, name string) {
	if k.Name != "" {
		return k.Namespace, k.Name
	}
	parts := strings.Split(k.Path, "/")
	if len(parts) < 2 {
		return "", k.Path
	}
	return parts[len(parts)-2], parts[len(parts)-1]
}

// Compare compares what was listed between two readings of etcd. Only keys with the same revision in both readings count, so a difference
// is a fact also while objects are written.
func Compare(before, after Reading, listed []Object) (c Comparison) {
	first, stable := map[string]int64{}, map[string]bool{} // by path
	written, known := map[int64]Key{}, map[string]Key{}    // by revision, and by UID or else by place
	seen := map[string]bool{}                              // paths and UIDs
	for _, key := range before.Keys {
		first[key.Path] = key.Revision
	}
	for _, key := range after.Keys {
		stable[key.Path] = first[key.Path] == key.Revision
	}
	for _, key := range slices.Concat(before.Keys, after.Keys) {
		written[key.Revision], known[cmp.Or(key.UID, placeOf(key.Path))] = key, key
	}
	for _, object := range listed {
		key, found := written[object.Revision]
		if object.Revision == 0 || found && object.is(key) { // component statuses are stored nowhere
			if first[key.Path] != 0 && !seen[key.Path] {
				c.Same++
			}
			seen[key.Path] = true
			continue
		}
		if key, found = known[object.UID]; !found {
			key, found = known[object.place()]
		}
		switch {
		case seen[object.UID]: // events are in two groups
		case found && stable[key.Path]:
			seen[key.Path] = true
			c.Changed = append(c.Changed, object)
		case found, object.Revision > before.Revision && object.Revision <= after.Revision: // it was written or deleted meanwhile
		default:
			c.Lost = append(c.Lost, object)
		}
		seen[object.UID] = true
	}
	for _, key := range after.Keys {
		if key.Shown() && stable[key.Path] && !seen[key.Path] {
			c.Missing = append(c.Missing, key)
		}
	}
	byName := func(a, b Object) int { return cmp.Compare(a.String(), b.String()) }
	slices.SortFunc(c.Lost, byName)
	slices.SortFunc(c.Changed, byName)
	slices.SortFunc(c.Missing, func(a, b Key) int { return cmp.Compare(a.Path, b.Path) })
	return c
}

// placeOf returns the resource, the namespace and the name of a key without its group.
func placeOf(path string) string {
	parts := strings.Split(path, "/")
	if len(parts) > 2 && strings.Contains(parts[0], ".") { // a group, and then the resource
		parts = parts[1:]
	}
	return strings.Join(parts, "/")
}

func (o Object) place() string {
	resource, _, _ := strings.Cut(o.Resource, ".")
	return path.Join(resource, o.Namespace, o.Name)
}

// is reports whether the key holds this object, in any state.
func (o Object) is(key Key) bool {
	if key.Sealed {
		return strings.HasSuffix(placeOf(key.Path), "/"+o.Name)
	}
	return key.UID == o.UID
}
