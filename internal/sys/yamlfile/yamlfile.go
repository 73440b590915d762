// Package yamlfile limits the mappings in YAML input. docs/limits.md states the limit.
//
// To find repeated keys, go.yaml.in/yaml/v3 compares all pairs of a mapping's keys, and keeps an error for each equal pair.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
	jsonyaml "sigs.k8s.io/yaml"
)

// MaxKeys is the largest number of keys in one mapping.
const MaxKeys = 1000

// ErrTooManyKeys means that a mapping exceeds MaxKeys.
var ErrTooManyKeys = errors.New("a mapping has too many keys")

// Check returns an error if a mapping has more than MaxKeys keys. It leaves syntax errors to the caller's parser.
func Check(text []byte) error { return checkMappings(text, checkSize) }

// CheckStrict is like Check, but also refuses a repeated key. Call it before go.yaml.in/yaml/v3 decodes the text to anything but nodes.
func CheckStrict(text []byte) error {
	return checkMappings(text, func(mapping *yaml.Node) error {
		if err := checkSize(mapping); err != nil {
			return err
		}
		return checkUnique(mapping)
	})
}

// Unmarshal calls Check, and then decodes the text by the JSON tags of target, as etcd and Kubernetes do.
func Unmarshal[T any](text []byte, target *T) error {
	if err := Check(text); err != nil {
		return err
	}
	return jsonyaml.Unmarshal(text, target)
}

func checkMappings(text []byte, check func(mapping *yaml.Node) error) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for document := new(yaml.Node); decoder.Decode(document) == nil; document = new(yaml.Node) {
		if err := walk(document, check); err != nil {
			return err
		}
	}
	return nil
}

// walk checks each mapping once, because it does not follow aliases.
func walk(node *yaml.Node, check func(mapping *yaml.Node) error) error {
	if node.Kind == yaml.MappingNode {
		if err := check(node); err != nil {
			return err
		}
	}
	for _, child := range node.Content {
		if err := walk(child, check); err != nil {
			return err
		}
	}
	return nil
}

func checkSize(mapping *yaml.Node) error {
	if keys := len(mapping.Content) / 2; keys > MaxKeys {
		return fmt.Errorf("line %d: %w (%d, and the limit is %d)", mapping.Line, ErrTooManyKeys, keys, MaxKeys)
	}
	return nil
}

func checkUnique(mapping *yaml.Node) error {
	lines := map[string]int{}
	for pair := range slices.Chunk(mapping.Content, 2) {
		key := pair[0]
		if line, isRepeated := lines[key.Value]; isRepeated {
			return fmt.Errorf("line %d: the key %q is already in line %d", key.Line, key.Value, line)
		}
		lines[key.Value] = key.Line
	}
	return nil
}
