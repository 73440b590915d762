// Package schematest lets tests validate reports against docs/report.schema.json.
package schematest

import (
	"encoding/json"
	"fmt"
	"os"

	"k8s.io/kube-openapi/pkg/validation/spec"
	"k8s.io/kube-openapi/pkg/validation/strfmt"
	"k8s.io/kube-openapi/pkg/validation/validate"
	kjson "sigs.k8s.io/json"
)

// Schema is a JSON Schema in which no definition refers to itself.
type Schema struct {
	byReference map[string]spec.Schema
}

// Load reads a schema from a file.
func Load(path string) (Schema, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Schema{}, fmt.Errorf("read schema: %w", err)
	}
	var root spec.Schema
	if err := json.Unmarshal(text, &root); err != nil {
		return Schema{}, fmt.Errorf("parse %s: %w", path, err)
	}
	var file struct {
		Definitions map[string]spec.Schema `json:"$defs"`
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return Schema{}, fmt.Errorf("parse the definitions in %s: %w", path, err)
	}
	byReference := map[string]spec.Schema{"": root} // the library normalizes "#" to ""
	for name, definition := range file.Definitions {
		byReference["#/$defs/"+name] = definition
	}
	return Schema{byReference}, nil
}

// Validate returns an error if the content of a report.json violates the schema, or has a field that the schema does not list.
func (s Schema) Validate(report []byte) error {
	var document any
	if err := kjson.UnmarshalCaseSensitivePreserveInts(report, &document); err != nil { // nanoseconds can exceed 2^53
		return fmt.Errorf("parse report: %w", err)
	}
	return validate.AgainstSchema(s.expand(s.byReference[""]), document, strfmt.Default)
}

// expand returns a copy of node that forbids unlisted fields, and has no references, which the validator cannot follow.
func (s Schema) expand(node spec.Schema) *spec.Schema {
	if node.Ref.GetURL() != nil {
		node = s.byReference[node.Ref.String()]
	}
	if node.Items != nil {
		node.Items = &spec.SchemaOrArray{Schema: s.expand(*node.Items.Schema)}
	}
	if values := node.AdditionalProperties; values != nil && values.Schema != nil {
		node.AdditionalProperties = &spec.SchemaOrBool{Allows: true, Schema: s.expand(*values.Schema)}
	}
	if node.Properties != nil {
		properties := map[string]spec.Schema{}
		for name, property := range node.Properties {
			properties[name] = *s.expand(property)
		}
		node.Properties = properties
		node.AdditionalProperties = &spec.SchemaOrBool{Allows: false}
	}
	return &node
}
