package schematest

import (
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"k8s.io/kube-openapi/pkg/validation/spec"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func published(t *testing.T) Schema {
	t.Helper()
	schema, err := Load("../../../docs/report.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func TestSchemaListsEveryField(t *testing.T) {
	schema := published(t)
	for reference, goType := range map[string]reflect.Type{
		"":                reflect.TypeFor[report.Report](),
		"#/$defs/summary": reflect.TypeFor[report.Summary](),
		"#/$defs/history": reflect.TypeFor[report.History](),
	} {
		expectDescribes(t, *schema.expand(schema.byReference[reference]), goType, goType.Name())
	}
}

// expectDescribes checks that node has the JSON type of goType, and all of its fields at any depth.
func expectDescribes(t *testing.T, node spec.Schema, goType reflect.Type, path string) {
	t.Helper()
	if goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	switch want := jsonType(goType); {
	case !node.Type.Contains(want):
		t.Errorf("docs/report.schema.json must list %s with the type %s", path, want)
	case want == "array":
		expectDescribes(t, *node.Items.Schema, goType.Elem(), path+"[]")
	case goType.Kind() == reflect.Map:
		expectDescribes(t, *node.AdditionalProperties.Schema, goType.Elem(), path+".*")
	case want == "object":
		for field := range goType.Fields() {
			name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			if strings.Contains(options, "string") {
				field.Type = reflect.TypeFor[string]()
			}
			if field.Anonymous && name == "" {
				expectDescribes(t, node, field.Type, path)
			} else if field.IsExported() && name != "-" {
				expectDescribes(t, node.Properties[name], field.Type, path+"."+name)
			}
		}
	}
}

func jsonType(goType reflect.Type) string {
	switch kind := goType.Kind(); {
	case kind == reflect.String || goType.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return "string"
	case kind == reflect.Struct || kind == reflect.Map:
		return "object"
	case kind == reflect.Slice:
		return "array"
	case kind == reflect.Bool:
		return "boolean"
	case kind == reflect.Float64:
		return "number"
	default:
		return "integer"
	}
}

func TestSchemaRejectsInvalidReports(t *testing.T) {
	schema := published(t)
	valid, err := json.Marshal(report.Report{SchemaVersion: report.SchemaVersion})
	if err != nil {
		t.Fatal(err)
	}
	if err := schema.Validate(valid); err != nil {
		t.Fatal(err)
	}
	for old, invalid := range map[string]string{
		`"schemaVersion":1`:    `"schemaVersion":2`,
		`"totalNanoseconds":0`: `"totalNanoseconds":"5s"`,
		`"findings":[]`:        `"findings":[{}]`,
		`"writes":0`:           `"writes":0,"unlisted":0`,
	} {
		if schema.Validate([]byte(strings.Replace(string(valid), old, invalid, 1))) == nil {
			t.Errorf("a report with %s was accepted", invalid)
		}
	}
}
