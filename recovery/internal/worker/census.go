package worker

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// Any key can look like an API server's key, so the number of resources and the length of their names are limited. Objects beyond either
// limit are counted under otherResources. Kubernetes allows 63 bytes for a resource, a dot, and 253 bytes for a group.
const (
	maxResources     = 2000
	maxResourceBytes = 63 + 1 + 253
	otherResources   = "(others)"
)

// The prefixes of values that an API server writes. An encrypted value starts with k8s:enc:PROVIDER:VERSION:KEYNAME:
// (k8s.io/apiserver/pkg/server/options/encryptionconfig). The protobuf prefix is defined in
// k8s.io/apimachinery/pkg/runtime/serializer/protobuf.
const (
	encryptedPrefix = "k8s:enc:"
	protobufPrefix  = "k8s\x00"
)

// objectCensus counts Kubernetes objects. The API servers' key prefixes are detected from the values, so learn must be called for every
// record before the first call to count.
type objectCensus struct {
	prefixes     map[string]int64 // object counts, by detected prefix
	resources    map[string]*recovery.Resource
	objects      int64
	sawAPIServer bool // at least one value was written by an API server
}

// learn records the key prefix of a record that an API server wrote. It does not retain the value.
func (c *objectCensus) learn(key string, value []byte) {
	if !isFromAPIServer(value) {
		return
	}
	prefix := prefixOf(key)
	_, known := c.prefixes[prefix]
	isNewPrefix := prefix != "" && !known
	if isNewPrefix && len(c.prefixes) < maxResources && bytes.HasPrefix(value, []byte(protobufPrefix)) {
		if c.prefixes == nil {
			c.prefixes = map[string]int64{}
		}
		c.prefixes[prefix] = 0
	}
	if !c.sawAPIServer {
		_, resource := c.splitKey(key)
		c.sawAPIServer = resource != ""
	}
}

func isFromAPIServer(value []byte) bool {
	return bytes.HasPrefix(value, []byte(protobufPrefix)) || bytes.HasPrefix(value, []byte(encryptedPrefix))
}

// prefixOf returns PREFIX for a key of the form PREFIX/RESOURCE/NAMESPACE/NAME with one of a few common resources, and "" otherwise.
func prefixOf(key string) string {
	parts := strings.Split(key, "/")
	i := len(parts) - 3
	if i < 1 || !slices.Contains([]string{"pods", "configmaps", "secrets", "serviceaccounts"}, parts[i]) {
		return ""
	}
	return strings.Join(parts[:i], "/")
}

// count counts a live object and its encryption provider, if any. It ignores keys that do not belong to an API server.
func (c *objectCensus) count(key, provider string) {
	prefix, resource := c.splitKey(key)
	if resource == "" {
		return
	}
	if _, learned := c.prefixes[prefix]; learned {
		c.prefixes[prefix]++
	}
	if c.resources == nil {
		c.resources = map[string]*recovery.Resource{}
	}
	tooManyResources := c.resources[resource] == nil && len(c.resources) >= maxResources
	if tooManyResources || len(resource) > maxResourceBytes {
		resource = otherResources
	}
	r := c.resources[resource]
	if r == nil {
		r = &recovery.Resource{Name: resource}
		c.resources[resource] = r
	}
	c.objects++
	r.Objects++
	if provider == "" {
		return
	}
	r.Encrypted++
	if !slices.Contains(r.Providers, provider) {
		r.Providers = append(r.Providers, provider)
	}
}

// result returns the counts, or nil if no value was written by an API server.
func (c *objectCensus) result() *recovery.Kubernetes {
	if !c.sawAPIServer {
		return nil
	}
	k := &recovery.Kubernetes{Objects: c.objects}
	for _, r := range c.resources {
		slices.Sort(r.Providers)
		k.Resources = append(k.Resources, *r)
	}
	slices.SortFunc(k.Resources, func(a, b recovery.Resource) int { return cmp.Compare(a.Name, b.Name) })
	for _, prefix := range slices.Sorted(maps.Keys(c.prefixes)) {
		if len(c.prefixes) == 1 {
			k.Prefix = prefix
		} else {
			k.Clusters = append(k.Clusters, recovery.KubernetesCluster{Prefix: prefix, Objects: c.prefixes[prefix]})
		}
	}
	return k
}

// splitKey returns the prefix and the resource of an object's key. Both are empty if the key does not belong to an API server.
func (c *objectCensus) splitKey(key string) (prefix, resource string) {
	for i := range len(key) {
		if key[i] != '/' {
			continue
		}
		prefix := key[:i]
		_, learned := c.prefixes[prefix]
		if learned || slices.Contains(recovery.DefaultPrefixes(), prefix) {
			return prefix, recovery.ResourceOf(key[i+1:])
		}
	}
	return "", ""
}

// providerOf returns the encryption provider of a value, or "" if it is not encrypted. It returns "unknown" for unrecognized providers,
// because the bytes after the prefix could be user data.
func providerOf(value []byte) string {
	rest, encrypted := bytes.CutPrefix(value, []byte(encryptedPrefix))
	if !encrypted {
		return ""
	}
	name, _, _ := bytes.Cut(rest[:min(len(rest), 32)], []byte(":"))
	for _, known := range []string{"aescbc", "aesgcm", "secretbox", "kms"} {
		if string(name) == known {
			return known
		}
	}
	return "unknown"
}
