package worker

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCensusSplitKey(t *testing.T) {
	for key, want := range map[string]string{
		"/registry/pods/default/web-0":                                     "pods",
		"/registry/minions/node-1":                                         "nodes",
		"/registry/services/specs/default/web":                             "services",
		"/registry/services/endpoints/default/web":                         "endpoints",
		"/registry/apiregistration.k8s.io/apiservices/v1.apps":             "apiservices.apiregistration.k8s.io",
		"/registry/cert-manager.io/certificates/default/web":               "certificates.cert-manager.io",
		"/registry/controllers/default/old":                                "replicationcontrollers",
		"/registry/health":                                                 "health",
		"/kubernetes.io/secrets/default/web":                               "secrets",
		"/openshift.io/oauth/clients/console":                              "oauth",
		"/registry/":                                                       "",
		"/registry":                                                        "",
		"compact_rev_key":                                                  "",
		"/elsewhere/registry/pods/default/web-0":                           "",
		"/registry/example.com/":                                           "example.com",
		"/registry/events/default/a/b/c/d/e/f/g/h/i/j/k/l/m/n/o/p/q/r/s/t": "events",
	} {
		var c objectCensus
		if _, got := c.splitKey(key); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}

func TestCensusCountsObjectsWithoutValues(t *testing.T) {
	got := censusOf(
		"/registry/secrets/default/a", "k8s:enc:aescbc:v1:key-of-march:\x00\x01secret",
		"/registry/secrets/default/b", "k8s:enc:kms:v2:key-of-march:\x00\x01secret",
		"/registry/secrets/default/c", "k8s\x00\n\x0c\n\x02v1secret",
		"/registry/secrets/default/d", "k8s:enc:a-secret-without-a-provider",
		"/registry/example.com/widgets/default/d", `{"kind":"Widget"}`,
		"/other/key", "k8s\x00",
	)
	want := &recovery.Kubernetes{Objects: 5, Prefix: "/registry", Resources: []recovery.Resource{
		{Name: "secrets", Objects: 4, Encrypted: 3, Providers: []string{"aescbc", "kms", "unknown"}},
		{Name: "widgets.example.com", Objects: 1},
	}}
	if !reflect.DeepEqual(got, want) || got.Encrypted() != 3 {
		t.Errorf("got %+v, want %+v", got, want)
	}
	text, err := json.Marshal(got)
	if err != nil || strings.Contains(string(text), "march") || strings.Contains(string(text), "a-secret") {
		t.Errorf("got %s, %v; want JSON without key names or values", text, err)
	}
}

func TestCensusSeparatesClustersByPrefix(t *testing.T) {
	got := censusOf(
		"/a/configmaps/default/x", "k8s\x00",
		"/a/example.com/widgets/default/x", `{"kind":"Widget"}`,
		"/a/secrets/pods/x", "k8s:enc:kms:v2:key:\x00",
		"/far/away/b/pods/default/x", "k8s\x00",
		"/app/x", "mine",
	)
	want := &recovery.Kubernetes{
		Objects:  4,
		Clusters: []recovery.KubernetesCluster{{Prefix: "/a", Objects: 3}, {Prefix: "/far/away/b", Objects: 1}},
		Resources: []recovery.Resource{
			{Name: "configmaps", Objects: 1}, {Name: "pods", Objects: 1},
			{Name: "secrets", Objects: 1, Encrypted: 1, Providers: []string{"kms"}}, {Name: "widgets.example.com", Objects: 1},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCensusIgnoresLookalikeKeys(t *testing.T) {
	if got := censusOf("/registry/pods/default/a", "mine", "/mine", "k8s\x00"); got != nil || got.Encrypted() != 0 {
		t.Errorf("got %+v, want nil", got)
	}
}

func TestCensusLimitsResourcesAndClusters(t *testing.T) {
	var records []string
	for i := range maxResources + 500 {
		records = append(records, fmt.Sprintf("/registry/kind-%d", i), "k8s\x00", fmt.Sprintf("/cluster-%d/pods/default/a", i), "k8s\x00")
	}
	got := censusOf(records...)
	if len(got.Resources) > maxResources+1 || len(got.Clusters) > maxResources || got.Objects != maxResources+500+maxResources {
		t.Errorf("got %d resources, %d clusters and %d objects; want the limit of %d to apply",
			len(got.Resources), len(got.Clusters), got.Objects, maxResources)
	}
}

func TestCensusLimitsResourceNameLength(t *testing.T) {
	resource := strings.Repeat("r", 63)
	group := "g." + strings.Repeat("g", 251)
	longest := resource + "." + group
	got := censusOf("/registry/"+group+"/"+resource+"/default/a", "k8s\x00", "/registry/"+group+"/"+resource+"x/default/a", "k8s\x00")
	want := &recovery.Kubernetes{Objects: 2, Resources: []recovery.Resource{{Name: otherResources, Objects: 1}, {Name: longest, Objects: 1}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// censusOf counts objects that are given as alternating keys and values.
func censusOf(records ...string) *recovery.Kubernetes {
	var c objectCensus
	for i := 0; i < len(records); i += 2 {
		c.learn(records[i], []byte(records[i+1]))
	}
	for i := 0; i < len(records); i += 2 {
		c.count(records[i], providerOf([]byte(records[i+1])))
	}
	return c.result()
}
