package apiserver

import (
	"context"
	"errors"
	"net/url"
	"strconv"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// List reads all objects of these resources. It leaves out a resource that the server refuses to list; Explain asks for its objects.
func (c *Client) List(ctx context.Context, resources []Resource) ([]kubediff.Object, error) {
	return collect(ctx, resources, func(ctx context.Context, r Resource) ([]kubediff.Object, error) {
		objects, _, err := c.listOne(ctx, r)
		if _, refused := errors.AsType[*kubeclient.StatusError](err); refused {
			return nil, nil
		}
		return objects, err
	})
}

// perPage is the number of objects in an answer.
const perPage = "500"

// item is the metadata of an object.
type item struct {
	Metadata struct{ Namespace, Name, UID, ResourceVersion string }
}

func (i item) object(r Resource) kubediff.Object {
	m := i.Metadata
	revision, _ := strconv.ParseInt(m.ResourceVersion, 10, 64) // empty for what is stored nowhere
	return kubediff.Object{Resource: r.String(), Namespace: m.Namespace, Name: m.Name, UID: m.UID, Revision: revision}
}

// listOne lists a resource, and returns the revision of the list as well.
func (c *Client) listOne(ctx context.Context, r Resource) (objects []kubediff.Object, revision string, err error) {
	query := url.Values{"limit": {perPage}}
	for {
		var page struct {
			Metadata struct{ ResourceVersion, Continue string }
			Items    []item
		}
		if err := c.Get(ctx, r.path("", "")+"?"+query.Encode(), &page); err != nil {
			return nil, "", err
		}
		for _, one := range page.Items {
			objects = append(objects, one.object(r))
		}
		if page.Metadata.Continue == "" {
			return objects, page.Metadata.ResourceVersion, nil
		}
		query.Set("continue", page.Metadata.Continue)
	}
}
