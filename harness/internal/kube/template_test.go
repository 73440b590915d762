package kube

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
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

func TestReadTemplateRejectsListEntriesThatAreNotObjects(t *testing.T) {
	for template, wantPath := range map[string]string{
		`{spec: {imagePullSecrets: [registry]}}`:                     "spec.imagePullSecrets[0]",
		`{spec: {volumes: [{name: a}, null]}}`:                       "spec.volumes[1]",
		`{spec: {containers: [{name: etcd, env: [A=b]}]}}`:           "spec.containers[0].env[0]",
		`{spec: {containers: [{name: etcd, args: [a], ports: []}]}}`: "", // valid
	} {
		path := filepath.Join(t.TempDir(), "pod.yaml")
		if err := os.WriteFile(path, []byte(template), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := readTemplate(path)
		if wantPath == "" && err != nil {
			t.Errorf("%s: got %v, want no error", template, err)
		}
		if wantPath != "" && (err == nil || !strings.Contains(err.Error(), wantPath+" must be an object")) {
			t.Errorf("%s: got %v, want an error about %s", template, err, wantPath)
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
