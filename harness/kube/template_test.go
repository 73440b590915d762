package kube

import (
	"encoding/json"
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestMergeMatchesKubectlPatch(t *testing.T) {
	const pod = `{metadata: {labels: {run: a}}, spec: {affinity: {node: x}, volumes: [{name: drill}, {name: disk}],
		containers: [{name: etcd, args: [a, b], volumeMounts: [{name: drill, mountPath: /drill}], securityContext: {runAsUser: 0}}]}}`
	for _, c := range []struct{ template, want string }{
		{`{}`, pod},
		{`{metadata: {labels: {team: b}}, spec: {affinity: null, volumes: null}}`,
			`{metadata: {labels: {run: a, team: b}}, spec: {
			containers: [{name: etcd, args: [a, b], volumeMounts: [{name: drill, mountPath: /drill}], securityContext: {runAsUser: 0}}]}}`},
		{`{spec: {volumes: [{name: first}, {name: drill, emptyDir: {}}, {name: next}], containers: [{name: etcd, args: [c],
			volumeMounts: [{name: disk, mountPath: /disk}], securityContext: {runAsUser: 1, capabilities: {add: [NET_ADMIN], drop: null}}}]}}`,
			`{metadata: {labels: {run: a}}, spec: {affinity: {node: x},
			volumes: [{name: first}, {name: drill, emptyDir: {}}, {name: next}, {name: disk}], containers: [{name: etcd, args: [c],
			volumeMounts: [{name: disk, mountPath: /disk}, {name: drill, mountPath: /drill}],
			securityContext: {runAsUser: 1, capabilities: {add: [NET_ADMIN]}}}]}}`},
	} {
		if got := merge(parse(t, pod), parse(t, c.template)); !reflect.DeepEqual(got, parse(t, c.want)) {
			text, _ := json.Marshal(got)
			t.Errorf("%s\ngot %s\nwant %s", c.template, text, c.want)
		}
	}
}

func parse(t *testing.T, text string) (object fields) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return object
}
