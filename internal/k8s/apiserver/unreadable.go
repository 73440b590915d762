package apiserver

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Unread is an etcd key whose object could not be read through the kube-apiserver.
type Unread struct {
	kubediff.Key
	Resource string // empty if the server has no such resource
	Reason   string
	Failed   bool // the server found the object but failed to read it
}

// Explain requests each object that was missing from the lists, and returns those that cannot be read. The others are intact, even though
// their resource could not be listed.
func (c *Client) Explain(ctx context.Context, resources []Resource, missing []kubediff.Key) ([]Unread, error) {
	return fetchAll(ctx, missing, func(ctx context.Context, key kubediff.Key) ([]Unread, error) {
		return c.explain(ctx, resources, key)
	})
}

func (c *Client) explain(ctx context.Context, resources []Resource, key kubediff.Key) ([]Unread, error) {
	i := slices.IndexFunc(resources, func(r Resource) bool { return belongsTo(key, r) })
	if i < 0 {
		return []Unread{{Key: key, Reason: "kube-apiserver has no such resource"}}, nil
	}
	r := resources[i]
	namespace, name := key.NamespacedName()
	if !r.Namespaced {
		namespace = ""
	}
	var got item
	err := c.Get(ctx, r.path(namespace, name), &got)
	var status *kubeclient.StatusError
	switch {
	case errors.As(err, &status) && status.Code == http.StatusNotFound:
		return []Unread{{Key: key, Resource: r.String(), Reason: "kube-apiserver cannot find the object"}}, nil
	case errors.As(err, &status) && !isTransient(status.Code):
		return []Unread{{Key: key, Resource: r.String(), Reason: status.Message, Failed: status.Code == http.StatusInternalServerError}}, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", key.Path, err)
	}
	object := got.object(r)
	var reason string
	switch {
	case object.Revision != key.Revision:
		reason = fmt.Sprintf("kube-apiserver returns revision %d of the object, but etcd has revision %d", object.Revision, key.Revision)
	case !key.Opaque && object.UID != key.UID: // the UID of an opaque value is unknown
		reason = fmt.Sprintf("kube-apiserver returns an object with UID %s, but etcd has UID %s", object.UID, key.UID)
	default:
		return nil, nil
	}
	return []Unread{{Key: key, Resource: r.String(), Reason: reason}}, nil
}

// isTransient reports whether a status code means that the server is overloaded or unavailable, which says nothing about the object. The
// server responds with 500 if it cannot decode or decrypt an object.
func isTransient(code int) bool {
	return code == http.StatusTooManyRequests || code == http.StatusServiceUnavailable || code == http.StatusGatewayTimeout
}

// belongsTo reports whether the key is an object of the resource. Either the stored kind or the key's path must match, because the kind
// may be corrupt. The stored group, if known, must always match, because the path contains the group only for custom resources.
func belongsTo(key kubediff.Key, r Resource) bool {
	resource := recovery.ResourceOf(key.Path)
	pathMatches := resource == r.Name || resource == r.String()
	if key.Kind == "" {
		return pathMatches
	}
	return key.Group() == r.Group && (key.Kind == r.Kind || pathMatches)
}
