package apiserver

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// ConfigMaps writes ConfigMaps to the namespace "default".
type ConfigMaps struct{ *Client }

const configMaps = "/api/v1/namespaces/default/configmaps"

// AwaitNamespace waits until the server has made the namespace, which it does after it is ready.
func (c ConfigMaps) AwaitNamespace(ctx context.Context) error {
	condition := await.Condition{Name: "namespace default", Timeout: time.Minute}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		_, err := c.Send(ctx, http.MethodGet, "/api/v1/namespaces/default", "", nil)
		return err
	})
}

// Create creates NAME-1 to NAME-N.
func (c ConfigMaps) Create(ctx context.Context, name string, n int) error {
	return c.each(ctx, http.MethodPost, name, n, func(one string) (path, body string) {
		return configMaps, fmt.Sprintf(`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":%q},"data":{"state":"old"}}`, one)
	})
}

// Change changes NAME-1 to NAME-N.
func (c ConfigMaps) Change(ctx context.Context, name string, n int) error {
	return c.each(ctx, http.MethodPatch, name, n, func(one string) (path, body string) {
		return configMaps + "/" + one, `{"data":{"state":"new"}}`
	})
}

// Delete deletes NAME-1 to NAME-N.
func (c ConfigMaps) Delete(ctx context.Context, name string, n int) error {
	return c.each(ctx, http.MethodDelete, name, n, func(one string) (path, body string) { return configMaps + "/" + one, "" })
}

func (c ConfigMaps) each(ctx context.Context, method, name string, n int, request func(one string) (path, body string)) error {
	kind := kubeclient.JSON
	if method == http.MethodPatch {
		kind = kubeclient.MergePatch
	}
	for i := range n {
		one := fmt.Sprintf("%s-%d", name, i+1)
		path, body := request(one)
		_, err := c.Send(ctx, method, path, kind, []byte(body))
		if kubeclient.IsStatus(err, http.StatusConflict) && method == http.MethodPost {
			err = nil // created by a request whose answer was lost
		}
		if err != nil {
			return fmt.Errorf("%s configmap %s: %w", method, one, err)
		}
	}
	return nil
}
