package runtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// decode returns a JSON document with its numbers unchanged.
func decode(t *testing.T, text []byte) (document any) {
	t.Helper()
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&document); err != nil {
		t.Fatal(err)
	}
	return document
}

// removal is a JSON document without one of its parts.
type removal struct {
	path  string
	field string // the Go field of the part, as in "Evidence.Ran"; empty for an item of a list or map
	empty bool   // the part had its zero value
	rest  any
}

func (r removal) isNested() bool { return strings.Count(r.path, ".") > 1 }

// WithoutEachPart returns a JSON document without each of its parts in turn, by the path of that part.
func WithoutEachPart(t *testing.T, text []byte) map[string]json.RawMessage {
	documents := map[string]json.RawMessage{}
	for _, r := range removals(decode(t, text), nil, "") {
		documents[r.path] = Must(json.Marshal(r.rest))(t)
	}
	return documents
}

// removals returns the document without each of its fields in turn, and without the last item of each list. typ is the document's Go type,
// or nil if it is unknown.
func removals(document any, typ reflect.Type, path string) (all []removal) {
	for typ != nil && typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	switch document := document.(type) {
	case []any:
		last := len(document) - 1
		if last < 0 {
			return nil
		}
		if typ != nil {
			typ = typ.Elem()
		}
		path = fmt.Sprintf("%s[%d]", path, last)
		all = append(all, removal{path: path, rest: document[:last]})
		for _, r := range removals(document[last], typ, path) {
			r.rest = append(slices.Clone(document[:last]), r.rest)
			all = append(all, r)
		}
	case map[string]any:
		for name, value := range document {
			field, fieldType := fieldFor(typ, name)
			rest := maps.Clone(document)
			delete(rest, name)
			all = append(all, removal{path: path + "." + name, field: field, empty: isEmpty(value), rest: rest})
			for _, r := range removals(value, fieldType, path+"."+name) {
				changed := maps.Clone(document)
				changed[name] = r.rest
				r.rest = changed
				all = append(all, r)
			}
		}
	}
	return all
}

// isEmpty reports whether a JSON value holds nothing but zero values.
func isEmpty(value any) bool {
	if fields, ok := value.(map[string]any); ok {
		return !slices.ContainsFunc(slices.Collect(maps.Values(fields)), func(v any) bool { return !isEmpty(v) })
	}
	return slices.Contains([]string{"<nil>", "", "0", "false", "0001-01-01T00:00:00Z"}, fmt.Sprint(value))
}

// fieldFor returns the name and type of the struct field with the given JSON name.
func fieldFor(typ reflect.Type, jsonName string) (string, reflect.Type) {
	if typ == nil || typ.Kind() != reflect.Struct {
		return "", nil
	}
	for field := range typ.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name == jsonName {
			return typ.Name() + "." + field.Name, field.Type
		}
	}
	return "", nil
}
