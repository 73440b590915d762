package kubediff_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// read decodes an object in the API's JSON format.
func read[T any](t *testing.T, text string) (object T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestHazards(t *testing.T) {
	webhook := func(policy, client string) kubediff.Webhooks {
		hooks := read[kubediff.Webhooks](t, `{"metadata":{"name":"guard"},"webhooks":[{"failurePolicy":"`+policy+`","clientConfig":`+client+`,
			"rules":[{"apiGroups":["apps"],"resources":["deployments"]}]}]}`)
		hooks.Resource = "validatingwebhookconfigurations"
		return hooks
	}
	const service = `{"service":{"namespace":"shop","name":"guard"}}`
	slice := func(ready string) []kubediff.EndpointSlice {
		return []kubediff.EndpointSlice{read[kubediff.EndpointSlice](t, `{"metadata":{"name":"guard-x","namespace":"shop",
			"labels":{"kubernetes.io/service-name":"guard"}},"endpoints":[{"addresses":["10.0.0.1"],"conditions":{"ready":`+ready+`}}]}`)}
	}
	for name, c := range map[string]struct {
		settings kubediff.Settings
		want     string // empty for no hazard
	}{
		"no endpoint": {
			kubediff.Settings{Webhooks: []kubediff.Webhooks{webhook("Fail", service)}}, "blocks writes to deployments until shop/guard",
		},
		"no ready endpoint": {
			kubediff.Settings{Webhooks: []kubediff.Webhooks{webhook("Fail", service)}, Slices: slice("false")}, "blocks writes",
		},
		"a ready endpoint":     {kubediff.Settings{Webhooks: []kubediff.Webhooks{webhook("Fail", service)}, Slices: slice("true")}, ""},
		"failures are ignored": {kubediff.Settings{Webhooks: []kubediff.Webhooks{webhook("Ignore", service)}}, ""},
		"outside the cluster":  {kubediff.Settings{Webhooks: []kubediff.Webhooks{webhook("Fail", `{"url":"https://a.example"}`)}}, ""},
		"no rules": {kubediff.Settings{Webhooks: []kubediff.Webhooks{
			read[kubediff.Webhooks](t, `{"metadata":{"name":"guard"},"webhooks":[{"clientConfig":`+service+`}]}`),
		}}, ""},
		"another API server": {kubediff.Settings{Services: []kubediff.APIService{read[kubediff.APIService](t,
			`{"metadata":{"name":"v1.metrics"},"spec":{"service":{"namespace":"shop","name":"gone"}}}`)}},
			"v1.metrics is unavailable until shop/gone"},
		"a built-in group": {
			kubediff.Settings{Services: []kubediff.APIService{read[kubediff.APIService](t, `{"metadata":{"name":"v1.apps"}}`)}}, "",
		},
		"a terminating namespace": {kubediff.Settings{Namespaces: []kubediff.Namespace{read[kubediff.Namespace](t,
			`{"metadata":{"name":"leaving","deletionTimestamp":"2026-12-21T10:00:00Z"}}`)}}, "leaving"},
		"a namespace": {kubediff.Settings{Namespaces: []kubediff.Namespace{read[kubediff.Namespace](t, `{"metadata":{"name":"shop"}}`)}}, ""},
	} {
		got := c.settings.Hazards()
		if (len(got) == 0) != (c.want == "") || len(got) > 0 && !strings.Contains(got[0], c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
