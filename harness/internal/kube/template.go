package kube

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"sigs.k8s.io/yaml"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/yamlfile"
)

// readTemplate reads a partial pod manifest in YAML or JSON. It returns nil if path is empty. Unknown fields are rejected later, by the API
// server.
func readTemplate(path string) (template fields, err error) {
	if path == "" {
		return nil, nil
	}
	text, err := bounded.ReadFile(path, bounded.Text)
	if err == nil {
		err = yamlfile.Check(text)
	}
	if err == nil {
		err = yaml.UnmarshalStrict(text, &template)
	}
	if err == nil {
		err = checkMergedLists(template)
	}
	if err != nil {
		return nil, fmt.Errorf("read pod template %s: %w", path, err)
	}
	return template, nil
}

// checkMergedLists returns an error if a list that is merged entry by entry contains anything other than objects. The API server cannot
// report such an entry, because mergeList does not pass it on. The error starts with the entry's path, such as spec.containers[0].env[1].
func checkMergedLists(object fields) error {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch value := object[name].(type) {
		case fields:
			if err := checkMergedLists(value); err != nil {
				return fmt.Errorf("%s.%w", name, err)
			}
		case []any:
			key := mergeKeys()[name]
			if key == "" {
				continue
			}
			for i, entry := range value {
				entryFields, ok := entry.(fields)
				if !ok {
					return fmt.Errorf("%s[%d] must be an object with the field %q", name, i, key)
				}
				if err := checkMergedLists(entryFields); err != nil {
					return fmt.Errorf("%s[%d].%w", name, i, err)
				}
			}
		}
	}
	return nil
}

// mergeKeys maps each pod list that is merged entry by entry to the field that identifies an entry (patchMergeKey in the Kubernetes API
// types). All other lists are replaced.
func mergeKeys() map[string]string {
	return map[string]string{
		"containers":                "name",
		"initContainers":            "name",
		"volumes":                   "name",
		"imagePullSecrets":          "name",
		"hostAliases":               "ip",
		"topologySpreadConstraints": "topologyKey",
		"schedulingGates":           "name",
		"resourceClaims":            "name",
		"env":                       "name",
		"ports":                     "containerPort",
		"volumeMounts":              "mountPath",
		"volumeDevices":             "devicePath",
	}
}

// merge returns a copy of object with patch applied, like "kubectl patch". A null value removes a field.
func merge(object, patch fields) fields {
	merged := fields{}
	maps.Copy(merged, object)
	for name, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(merged, name)
		case fields:
			original, _ := merged[name].(fields)
			merged[name] = merge(original, value)
		case []any:
			original, _ := merged[name].([]any)
			merged[name] = mergeList(original, value, mergeKeys()[name])
		default:
			merged[name] = value
		}
	}
	return merged
}

// mergeList merges the entries that have the same value for key. A new entry is inserted after its predecessor in patch, or at the front
// if it has none. All entries must be objects (see checkMergedLists). If key is empty, patch replaces the list.
func mergeList(list, patch []any, key string) []any {
	if key == "" {
		return patch
	}
	list = slices.Clone(list)
	next := 0
	for _, entry := range patch {
		entryPatch, _ := entry.(fields)
		index := slices.IndexFunc(list, func(existing any) bool { return reflect.DeepEqual(existing.(fields)[key], entryPatch[key]) })
		if index < 0 {
			index = next
			list = slices.Insert(list, index, any(fields{}))
		}
		list[index] = merge(list[index].(fields), entryPatch)
		next = index + 1
	}
	return list
}
