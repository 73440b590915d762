package scenario

import (
	"encoding/json"
	"flag"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
)

var update = flag.Bool("update", false, "rewrite the JSON Schema")

const schemaPath = "../../docs/scenario.schema.json"

type object = map[string]any

func TestPublishedSchemaHasTheParsersVocabulary(t *testing.T) {
	want, err := json.MarshalIndent(schema(), "", "  ")
	want = append(want, '\n')
	if err == nil && *update {
		err = os.WriteFile(schemaPath, want, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(schemaPath); err != nil || string(got) != string(want) {
		t.Errorf("%s is outdated (%v). Run this test with -update", schemaPath, err)
	}
}

func ref(name string) object { return object{"$ref": "#/definitions/" + name} }

func matching(pattern string) object { return object{"type": "string", "pattern": "^" + pattern + "$"} }

func upTo(limit int64) object {
	if limit == math.MaxInt64 { // JSON cannot represent it
		return object{"type": "integer", "minimum": 1}
	}
	return object{"type": "integer", "minimum": 1, "maximum": limit}
}

func anyOf(schemas ...object) object {
	if len(schemas) == 1 {
		return schemas[0]
	}
	return object{"anyOf": schemas}
}

func listOf(item object) object { return object{"type": "array", "minItems": 1, "items": item} }

func closed(properties object, required string) object {
	return object{"type": "object", "properties": properties, "required": []string{required}, "additionalProperties": false}
}

func etcdFlagPatterns() (patterns []string) {
	values := map[valueType]string{
		countValue:        "[0-9_]+",
		limitValue:        "[0-9_]+",
		millisecondsValue: "[0-9_]+",
		durationValue:     "(0|([0-9.]+(ms|s|m|h))+)",
		booleanValue:      "(true|false|0|1)",
	}
	for name, kind := range etcdFlagTypes() {
		patterns = append(patterns, name+"="+values[kind])
	}
	slices.Sort(patterns)
	return patterns
}

func schema() object {
	etcdFlag := matching("(--)?(" + strings.Join(etcdFlagPatterns(), "|") + ")")
	properties := object{
		"name":  object{"type": "string", "maxLength": maxTitleBytes},
		"zones": object{"type": "object", "additionalProperties": anyOf(listOf(matching(memberPattern)), object{"type": "string"})},
		"steps": object{"type": "array", "minItems": 1, "maxItems": MaxSteps, "items": stepSchema()},
	}
	for _, name := range settingFlags() {
		property := map[string]object{
			"members":      upTo(harness.MaxMembers),
			"tls":          {"type": "boolean"},
			"auth":         {"type": "boolean"},
			"separate-wal": {"type": "boolean"},
			"profile":      {"enum": profile.Names()},
			"etcd-flag":    anyOf(etcdFlag, listOf(etcdFlag)),
			"keys":         upTo(maxWrites),
			"value-size":   {"type": []string{"integer", "string"}},
			"workers":      {"type": "integer", "minimum": 1},
			"load":         {"enum": []string{"heavy"}},
			"seed":         {"type": "integer", "minimum": 0},
			"rto":          {"type": "string"},
			"rpo":          {"type": []string{"string", "integer"}},
			"max-lost":     {"type": "integer", "minimum": 0},
		}[name]
		property["description"] = "As for etcd-drill rehearse --" + name
		properties[name] = property
	}
	word := anyOf(object{"enum": append(targetWords(), majority)}, matching(namePattern+"(, *"+namePattern+")*"))
	root := closed(properties, "steps")
	root["$schema"] = "http://json-schema.org/draft-07/schema#"
	root["title"] = "A scenario for etcd-drill rehearse --scenario"
	root["definitions"] = object{
		"target":    anyOf(word, listOf(word), upTo(harness.MaxMembers)),
		"during":    object{"enum": Moments()},
		"etcdFlags": anyOf(etcdFlag, object{"type": "array", "items": etcdFlag}),
		"backup":    object{"type": []string{"string", "number"}, "pattern": "^" + namePattern + "$"},
	}
	return root
}

func stepSchema() object {
	steps := object{}
	var bare []string
	for _, keyword := range keywords() {
		k := kindOf(stepFor(keyword).Verb)
		var forms []object
		if k.isBare {
			bare = append(bare, keyword)
			forms = append(forms, object{"type": "null"})
		}
		if len(k.fields) > 0 {
			forms = append(forms, k.fields[0].accepts.schema())
		}
		if len(k.fields) > 1 {
			long := object{}
			for _, f := range k.fields {
				long[f.option] = f.accepts.schema()
			}
			forms = append(forms, closed(long, k.fields[0].option))
		}
		steps[keyword] = anyOf(forms...)
	}
	one := object{"type": "object", "properties": steps, "minProperties": 1, "maxProperties": 1, "additionalProperties": false}
	return anyOf(object{"enum": bare}, one)
}

func (v values) schema() object {
	var forms []object
	add := func(isSet bool, form object) {
		if isSet {
			forms = append(forms, form)
		}
	}
	add(v.upTo > 0, upTo(v.upTo))
	add(v.words != nil, object{"enum": v.words})
	add(v.pattern != "", matching(v.pattern))
	add(v.definition != "", ref(v.definition))
	add(v.keyedTarget != "", closed(object{v.keyedTarget: ref("target")}, v.keyedTarget))
	return anyOf(forms...)
}
