package portforward

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start returns a fake API server and a Forwarder for it. namespace may be empty.
func start(t *testing.T, namespace string) (*kubetest.Server, *Forwarder) {
	t.Helper()
	server, err := kubetest.Start(t.TempDir())
	check(t, err)
	t.Cleanup(server.Stop)
	f, err := New(t.Context(), Config{Kubeconfig: server.Kubeconfig, Namespace: namespace})
	check(t, err)
	t.Cleanup(func() { check(t, f.Close()) })
	return server, f
}

func populate(server *kubetest.Server) {
	for _, p := range []kubetest.Pod{
		{Name: "etcd-0", App: "etcd", Subdomain: "etcd", IP: "10.0.0.1"},
		{Name: "etcd-1", App: "etcd", Subdomain: "etcd", IP: "10.0.0.2", NotReady: true},
		{Name: "etcd-2", App: "etcd", Subdomain: "etcd", IP: "10.0.0.3", Deleting: true},
		{Name: "etcd-3", App: "etcd", Subdomain: "etcd", NotReady: true},
		{Name: "etcd-4", App: "etcd", Subdomain: "etcd", IP: "10.0.0.1", Phase: "Failed"},
		{Name: "old", App: "old", IP: "fd00::1", Deleting: true},
	} {
		server.PutPod(p)
	}
	for _, s := range []kubetest.Service{
		{Name: "etcd", App: "etcd", PublishNotReady: true},
		{Name: "ready", App: "etcd", Port: 2379, TargetPort: "1"},
		{Name: "mapped", App: "etcd", IP: "10.1.0.1", Port: 80, TargetPort: "12379"},
		{Name: "named", App: "etcd", IP: "10.1.0.2", Port: 80, TargetPort: `"client"`},
		{Name: "misnamed", App: "etcd", IP: "10.1.0.3", Port: 80, TargetPort: `"other"`},
		{Name: "draining", App: "old", IP: "10.1.0.4", Port: 2379, TargetPort: "2379"},
		{Name: "drained", App: "old"},
		{Name: "manual", IP: "10.1.0.5", Port: 2379, TargetPort: "2379"},
		{Name: "test", App: "etcd"},
	} {
		server.PutService(s)
	}
}

func describe(targets []target, err error) string {
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, to := range targets {
		texts = append(texts, fmt.Sprintf("%s:%d", to.pod, to.port))
	}
	return strings.Join(texts, " ")
}

func TestResolveAsTheClusterWould(t *testing.T) {
	server, f := start(t, "")
	populate(server)
	const all = "etcd-0:2379 etcd-1:2379 etcd-2:2379"
	for address, want := range map[string]string{
		"etcd:2379":                             all,
		"etcd.test:2379":                        all,
		"ETCD.test.svc:2379":                    all,
		"etcd.test.svc.cluster.local.:2379":     all,
		"etcd-1.etcd:2379":                      "etcd-1:2379",
		"etcd-1.etcd.test:2380":                 "etcd-1:2380",
		"etcd-2.etcd.test.svc.corp.example:443": "etcd-2:443",
		"ready:2379":                            "etcd-0:2379", // a headless Service maps no port
		"10-0-0-1.ready:2379":                   "etcd-0:2379",
		"mapped:80":                             "etcd-0:12379",
		"10.1.0.1:80":                           "etcd-0:12379",
		"named:80":                              "etcd-0:2379",
		"draining:2379":                         "old:2379",
		"10.0.0.1:2379":                         "etcd-0:2379",
		"10-0-0-2.test.pod.cluster.local:2379":  "etcd-1:2379",
		"[fd00:0::1]:2379":                      "old:2379",
		"fd00--1.test.pod:2379":                 "old:2379",
	} {
		if got := describe(f.resolve(t.Context(), address)); got != want {
			t.Errorf("%s leads to %s; want %s", address, got, want)
		}
	}
}

func TestResolveExplainsFailures(t *testing.T) {
	server, f := start(t, "")
	populate(server)
	for _, tc := range []struct {
		address string
		want    string
		refused bool // the name may lead to a pod later
	}{
		{address: "etcd-3.etcd:2379", want: "no ready pod with the hostname etcd-3", refused: true},
		{address: "etcd-4.etcd:2379", want: "no ready pod with the hostname etcd-4", refused: true},
		{address: "etcd-0.ready:2379", want: "no ready pod with the hostname etcd-0", refused: true}, // its subdomain is a different Service
		{address: "drained:2379", want: "no ready pod", refused: true},
		{address: "misnamed:80", want: "no ready pod", refused: true},
		{address: "typo.test.svc:2379", want: "namespace test has no Service typo", refused: true},
		{address: "etcd.example.com:2379", want: "etcd.example.com is not in the Kubernetes cluster", refused: true},
		{address: "10.9.9.9:2379", want: "has the address 10.9.9.9", refused: true},
		{address: "mapped:2379", want: "no TCP port 2379"},
		{address: "manual:2379", want: "no selector"},
		{address: "a.b.example.com:2379", want: "not a name in the Kubernetes cluster"},
		{address: "localhost:2379", want: "not a name in the Kubernetes cluster"},
		{address: "127.0.0.1:2379", want: "not a name in the Kubernetes cluster"},
		{address: "etcd.a/b.svc:2379", want: "not a name in the Kubernetes cluster"},
	} {
		_, err := f.resolve(t.Context(), tc.address)
		if err == nil || !strings.Contains(err.Error(), tc.want) || errors.Is(err, syscall.ECONNREFUSED) != tc.refused {
			t.Errorf("%s: got %v; want %q, refused: %t", tc.address, err, tc.want, tc.refused)
		}
	}
	check(t, f.Err())
}

func TestNamespaceAppliesOnlyToShortNames(t *testing.T) {
	server, f := start(t, "other")
	populate(server)
	if _, err := f.resolve(t.Context(), "etcd-0.etcd:2379"); !errors.Is(err, errNotFound) {
		t.Errorf("got %v for a short name in a different namespace", err)
	}
	for _, address := range []string{"etcd-0.etcd.test:2379", "10.0.0.1:2379"} { // the name puts the address's namespace in use
		if got := describe(f.resolve(t.Context(), address)); got != "etcd-0:2379" {
			t.Errorf("%s leads to %s", address, got)
		}
	}
}

func TestCheck(t *testing.T) {
	server, f := start(t, "")
	populate(server)
	for _, tc := range []struct {
		now, later string
		valid      bool
	}{
		{now: "etcd", later: "future.test.svc", valid: true},
		{now: "etcd-3.etcd", later: "etcd", valid: true}, // one member may be down
		{now: "future.test.svc", later: "etcd"},
		{now: "etcd", later: "a.b.example.com"},
	} {
		err := f.Check(t.Context(), []string{"http://" + tc.now + ":2379"}, []string{"http://" + tc.later + ":2379"})
		if (err == nil) != tc.valid {
			t.Errorf("%+v: got %v", tc, err)
		}
	}
}
