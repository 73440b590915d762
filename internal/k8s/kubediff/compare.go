// Package kubediff compares the keys in etcd with the objects that a Kubernetes API server or one of its clients reports. It also decodes
// stored objects and finds those that can block a restored cluster.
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

// Key is an etcd key written by an API server.
type Key struct {
	Path     string // relative to the API server's prefix, such as "pods/shop/web-1"
	Revision int64  // the revision of the last write
	Meta
	UnknownEncoding bool // the value is not in a Kubernetes encoding
}

// Keyspace contains all keys at one revision.
type Keyspace struct {
	Revision int64
	Keys     []Key
}

// Object identifies one version of an object, as reported by an API server or a client.
type Object struct {
	Resource  string // for example "configmaps" or "widgets.shop.example"
	Namespace string
	Name      string
	UID       string
	Revision  int64 // the object's resourceVersion
}

// String returns the resource and name of the object, as in "pods shop/web-1".
func (o Object) String() string {
	return o.Resource + " " + path.Join(o.Namespace, o.Name)
}

// Comparison is the result of Compare. Its lists are sorted by name.
type Comparison struct {
	Same    int      // number of keys in the first reading whose object is listed with the same revision and UID
	Lost    []Object // listed, but not in etcd
	Changed []Object // listed with a different state than in etcd
	Missing []Key    // in etcd, but not listed
}

// Equal reports whether no difference was found.
func (c Comparison) Equal() bool { return len(c.Lost)+len(c.Changed)+len(c.Missing) == 0 }

// internalResources returns the resources that an API server stores in etcd but does not expose through its API.
func internalResources() []string { return []string{"ranges", "masterleases", "peerserverleases"} }

// IsExposed reports whether the key belongs to an object that the API exposes.
func (k Key) IsExposed() bool {
	resource, _, _ := strings.Cut(k.Path, "/")
	return !slices.Contains(internalResources(), resource)
}

// Resource returns the resource in the key's path, such as "secrets" or "widgets.shop.example".
func (k Key) Resource() string {
	parts := strings.Split(k.Path, "/")
	if len(parts) > 2 && strings.Contains(parts[0], ".") { // GROUP/RESOURCE/...
		return parts[1] + "." + parts[0]
	}
	return parts[0]
}

// NamespacedName returns the object's namespace and name. If the value could not be decoded, it returns the last two elements of the path,
// so the namespace is not empty even for a cluster-scoped object.
func (k Key) NamespacedName() (namespace, name string) {
	if k.Name != "" {
		return k.Namespace, k.Name
	}
	parts := strings.Split(k.Path, "/")
	if len(parts) < 2 {
		return "", k.Path
	}
	return parts[len(parts)-2], parts[len(parts)-1]
}

// Compare compares the objects that were listed between two readings of etcd with those readings. It considers only keys that have the same
// revision in both readings, so concurrent writes do not cause false differences.
func Compare(before, after Keyspace, listed []Object) (c Comparison) {
	first := map[string]int64{} // revisions in the first reading, by path
	stable := map[string]bool{} // paths with the same revision in both readings
	byRevision := map[int64]Key{}
	byIdentity := map[string]Key{} // by UID or, without one, by ungrouped path
	seen := map[string]bool{}      // paths and UIDs of listed objects
	for _, key := range before.Keys {
		first[key.Path] = key.Revision
	}
	for _, key := range after.Keys {
		stable[key.Path] = first[key.Path] == key.Revision
	}
	for _, key := range slices.Concat(before.Keys, after.Keys) {
		byRevision[key.Revision] = key
		byIdentity[cmp.Or(key.UID, ungroupedPath(key.Path))] = key
	}
	for _, object := range listed {
		key, found := byRevision[object.Revision]
		if object.Revision == 0 || found && object.storedAt(key) { // component statuses are not stored and have no revision
			if first[key.Path] != 0 && !seen[key.Path] {
				c.Same++
			}
			seen[key.Path] = true
			continue
		}
		if key, found = byIdentity[object.UID]; !found {
			key, found = byIdentity[object.ungroupedPath()]
		}
		switch {
		case seen[object.UID]: // events are listed in two API groups
		case found && stable[key.Path]:
			seen[key.Path] = true
			c.Changed = append(c.Changed, object)
		case found, object.Revision > before.Revision && object.Revision <= after.Revision: // written or deleted between the readings
		default:
			c.Lost = append(c.Lost, object)
		}
		seen[object.UID] = true
	}
	for _, key := range after.Keys {
		if key.IsExposed() && stable[key.Path] && !seen[key.Path] {
			c.Missing = append(c.Missing, key)
		}
	}
	byName := func(a, b Object) int { return cmp.Compare(a.String(), b.String()) }
	slices.SortFunc(c.Lost, byName)
	slices.SortFunc(c.Changed, byName)
	slices.SortFunc(c.Missing, func(a, b Key) int { return cmp.Compare(a.Path, b.Path) })
	return c
}

// ungroupedPath returns a key's path without the API group: RESOURCE/NAMESPACE/NAME.
func ungroupedPath(path string) string {
	parts := strings.Split(path, "/")
	if len(parts) > 2 && strings.Contains(parts[0], ".") { // GROUP/RESOURCE/...
		parts = parts[1:]
	}
	return strings.Join(parts, "/")
}

func (o Object) ungroupedPath() string {
	resource, _, _ := strings.Cut(o.Resource, ".")
	return path.Join(resource, o.Namespace, o.Name)
}

// storedAt reports whether the key contains any version of the object.
func (o Object) storedAt(key Key) bool {
	if key.Opaque {
		return strings.HasSuffix(ungroupedPath(key.Path), "/"+o.Name)
	}
	return key.UID == o.UID
}
