package apiserver

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// clientOf returns a client for a test server.
func clientOf(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	client, err := newClient(server.URL, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestBusyServerDoesNotMakeAnObjectUnreadable(t *testing.T) {
	resources := []Resource{{Version: "v1", Name: "secrets", Namespaced: true}}
	for code, wantUnread := range map[int]bool{
		http.StatusNotFound:            true,
		http.StatusInternalServerError: true,
		http.StatusServiceUnavailable:  false,
		http.StatusGatewayTimeout:      false,
	} { // 429 is omitted because the client retries it for several seconds
		client := clientOf(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) })
		unread, err := client.Explain(t.Context(), resources, []kubediff.Key{{Path: "secrets/default/a"}})
		if (len(unread) == 1) != wantUnread || kubeclient.IsStatus(err, code) == wantUnread {
			t.Errorf("status %d: got %+v and error %v, want unread = %t", code, unread, err, wantUnread)
		}
	}
}

func TestObjectWithCorruptKindBelongsToTheResourceInItsPath(t *testing.T) {
	deployments := Resource{Group: "apps", Name: "deployments", Kind: "Deployment"}
	for _, c := range []struct {
		path, apiVersion, kind string
		want                   bool
	}{
		{"deployments/default/a", "apps/v1", "Deployment", true},
		{"deployments/default/a", "apps/v1", "Deploymant", true},
		{"replicasets/default/a", "apps/v1", "ReplicaSet", false},
		{"deployments/default/a", "shop.example/v1", "Deployment", false},
		{"shop.example/deployments/default/a", "shop.example/v1", "Deployment", false},
	} {
		key := kubediff.Key{Path: c.path, APIVersion: c.apiVersion, Kind: c.kind}
		if got := belongsTo(key, deployments); got != c.want {
			t.Errorf("%s with kind %s of %s: got %t, want %t", c.path, c.kind, c.apiVersion, got, c.want)
		}
	}
}
