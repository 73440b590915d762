package apiserver

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// Unread is a key whose object was not listed.
type Unread struct {
	kubediff.Key
	Resource string // empty if the server has no such resource
	Why      string
	Failed   bool // the server has found it and could not read it
}

// Explain asks for every object that was not listed. It returns those that cannot be read; the
// others are fine, although their resource cannot be listed.
func (c *Client) Explain(ctx context.Context, resources []Resource, missing []kubediff.Key) ([]Unread, error) {
	return collect(ctx, missing, func(ctx context.Context, key kubediff.Key) ([]Unread, error) {
		return c.explain(ctx, resources, key)
	})
}

func (c *Client) explain(ctx context.Context, resources []Resource, key kubediff.Key) ([]Unread, error) {
	at := slices.IndexFunc(resources, func(r Resource) bool { return holds(r, key) })
	if at < 0 {
		return []Unread{{Key: key, Why: "kube-apiserver has no such resource"}}, nil
	}
	r := resources[at]
	namespace, name := key.Place()
	if !r.Namespaced {
		namespace = ""
	}
	var got item
	err := c.Get(ctx, r.path(namespace, name), &got)
	var status *kubeclient.StatusError
	switch {
	case errors.As(err, &status) && status.Code == http.StatusNotFound:
		return []Unread{{Key: key, Resource: r.String(), Why: "kube-apiserver does not find it"}}, nil
	case errors.As(err, &status):
		return []Unread{{Key: key, Resource: r.String(), Why: status.Message, Failed: status.Code == http.StatusInternalServerError}}, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", key.Path, err)
	}
	if object := got.object(r); object.Revision != key.Revision || !key.Sealed && object.UID != key.UID {
		return []Unread{{Key: key, Resource: r.String(), Why: fmt.Sprintf("kube-apiserver shows revision %d of it, and etcd has %d",
			object.Revision, key.Revision)}}, nil
	}
	return nil, nil
}

// holds reports whether the key is of this resource. A value names its kind. The path alone names the resource, and the group only of
// custom resources.
func holds(r Resource, key kubediff.Key) bool {
	if key.Kind != "" {
		return key.Kind == r.Kind && key.Group() == r.Group
	}
	return key.Resource() == r.Name || key.Resource() == r.String()
}
