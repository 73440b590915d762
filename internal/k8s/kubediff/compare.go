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

// Compare compares a list of objects with two readings of etcd, one taken before the list and one after it. It reports differences only
// for keys that have the same revision in both readings, so concurrent writes do not cause false differences. The exception is an object
// that was created and deleted between the readings. It counts as lost, because a restore without a bump reuses a lost object's revision.
func Compare(before, after Keyspace, objects []Object) (c Comparison) {
	index := newKeyIndex(before, after)
	listedPaths := map[string]bool{}
	checkedUIDs := map[string]bool{}
	for _, object := range objects {
		key, found := index.byRevision[object.Revision]
		notStored := object.Revision == 0 // for example, a component status
		matches := found && object.isStoredAt(key)
		if notStored || matches {
			if index.existedBefore(key) && !listedPaths[key.Path] {
				c.Same++
			}
			listedPaths[key.Path] = true
			continue
		}
		// etcd does not have the listed version. Find out whether it has a different version of the object.
		key, found = index.anyVersionOf(object)
		switch {
		case checkedUIDs[object.UID]: // a duplicate, because events are listed in two API groups
		case found && index.unchanged[key.Path]:
			listedPaths[key.Path] = true
			c.Changed = append(c.Changed, object)
		case found: // the key changed between the readings, and the list may have seen an intermediate version
		default:
			c.Lost = append(c.Lost, object)
		}
		checkedUIDs[object.UID] = true
	}
	for _, key := range after.Keys {
		if key.IsExposed() && index.unchanged[key.Path] && !listedPaths[key.Path] {
			c.Missing = append(c.Missing, key)
		}
	}
	byName := func(a, b Object) int { return cmp.Compare(a.String(), b.String()) }
	slices.SortFunc(c.Lost, byName)
	slices.SortFunc(c.Changed, byName)
	slices.SortFunc(c.Missing, func(a, b Key) int { return cmp.Compare(a.Path, b.Path) })
	return c
}

// keyIndex indexes the keys of two readings of etcd.
type keyIndex struct {
	revisionBefore map[string]int64 // revisions in the first reading, by path
	unchanged      map[string]bool  // paths with the same revision in both readings
	byRevision     map[int64]Key
	byIdentity     map[string]Key // by UID or, if the value could not be decoded, by ungrouped path
}

func newKeyIndex(before, after Keyspace) keyIndex {
	index := keyIndex{
		revisionBefore: map[string]int64{},
		unchanged:      map[string]bool{},
		byRevision:     map[int64]Key{},
		byIdentity:     map[string]Key{},
	}
	for _, key := range before.Keys {
		index.revisionBefore[key.Path] = key.Revision
	}
	for _, key := range after.Keys {
		index.unchanged[key.Path] = index.revisionBefore[key.Path] == key.Revision
	}
	for _, key := range slices.Concat(before.Keys, after.Keys) {
		index.byRevision[key.Revision] = key
		index.byIdentity[cmp.Or(key.UID, ungroupedPath(key.Path))] = key
	}
	return index
}

// existedBefore reports whether the key's path is in the first reading.
func (x keyIndex) existedBefore(key Key) bool { return x.revisionBefore[key.Path] != 0 }

// anyVersionOf returns the key that stores the object, regardless of its revision.
func (x keyIndex) anyVersionOf(object Object) (key Key, found bool) {
	if key, found = x.byIdentity[object.UID]; !found {
		key, found = x.byIdentity[object.ungroupedPath()]
	}
	return key, found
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

// isStoredAt reports whether the key contains any version of the object.
func (o Object) isStoredAt(key Key) bool {
	if key.Opaque {
		return strings.HasSuffix(ungroupedPath(key.Path), "/"+o.Name)
	}
	return key.UID == o.UID
}
