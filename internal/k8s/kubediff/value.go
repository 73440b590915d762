package kubediff

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// Meta is the metadata that stored objects of all types have in common.
type Meta struct {
	APIVersion string
	Kind       string
	Namespace  string
	Name       string
	UID        string
	// Opaque is set if the value is encrypted at rest or uses an encoding that this package cannot decode. The fields above are then empty.
	Opaque bool
	// Encrypted is set for a value that is encrypted at rest.
	Encrypted bool
}

// The prefixes of stored values, as defined in k8s.io/apimachinery/pkg/runtime/serializer/protobuf,
// k8s.io/apiserver/pkg/server/options/encryptionconfig and k8s.io/apimachinery/pkg/runtime/serializer/cbor.
const (
	protobufPrefix  = "k8s\x00"
	encryptedPrefix = "k8s:enc:"
	cborPrefix      = "\xd9\xd9\xf7"
)

// ErrUnknownEncoding is returned for a value that was not written by an API server.
var ErrUnknownEncoding = errors.New("value is not encoded as a Kubernetes object")

// ReadMeta reads the metadata of a stored value.
func ReadMeta(value []byte) (Meta, error) {
	switch {
	case bytes.HasPrefix(value, []byte(encryptedPrefix)):
		return Meta{Opaque: true, Encrypted: true}, nil
	case bytes.HasPrefix(value, []byte(cborPrefix)):
		return Meta{Opaque: true}, nil
	case bytes.HasPrefix(value, []byte(protobufPrefix)):
		return readProtobuf(value[len(protobufPrefix):])
	case bytes.HasPrefix(value, []byte("{")):
		var object struct {
			APIVersion string
			Kind       string
			Metadata   struct{ Namespace, Name, UID string }
		}
		if err := json.Unmarshal(value, &object); err != nil {
			return Meta{}, errors.Join(ErrUnknownEncoding, err)
		}
		m := object.Metadata
		return Meta{APIVersion: object.APIVersion, Kind: object.Kind, Namespace: m.Namespace, Name: m.Name, UID: m.UID}, nil
	}
	return Meta{}, ErrUnknownEncoding
}

// Protobuf field numbers from runtime/generated.proto and apis/meta/v1/generated.proto in k8s.io/apimachinery/pkg.
const (
	envelopeType   = 1 // runtime.Unknown
	envelopeObject = 2
	typeAPIVersion = 1 // runtime.TypeMeta
	typeKind       = 2
	objectMetadata = 1 // the same in every Kubernetes type
	metaName       = 1 // ObjectMeta
	metaNamespace  = 3
	metaUID        = 5
)

// readProtobuf decodes the metadata from a runtime.Unknown envelope, which holds the object's type and the encoded object.
func readProtobuf(envelope []byte) (Meta, error) {
	outer, err := Fields(envelope)
	if err != nil {
		return Meta{}, err
	}
	typeMeta, err := Fields(outer.First(envelopeType))
	if err != nil {
		return Meta{}, err
	}
	object, err := Fields(outer.First(envelopeObject))
	if err != nil {
		return Meta{}, err
	}
	meta, err := Fields(object.First(objectMetadata))
	return Meta{
		APIVersion: string(typeMeta.First(typeAPIVersion)),
		Kind:       string(typeMeta.First(typeKind)),
		Name:       string(meta.First(metaName)),
		Namespace:  string(meta.First(metaNamespace)),
		UID:        string(meta.First(metaUID)),
	}, err
}

// Message contains the length-delimited fields of a protobuf message (strings, bytes and nested messages), by field number.
type Message map[protowire.Number][][]byte

// First returns the first value of a field, or nil if the field is absent.
func (m Message) First(field protowire.Number) []byte {
	if len(m[field]) == 0 {
		return nil
	}
	return m[field][0]
}

// At returns the value at a path of field numbers through nested messages, or nil if a field is absent.
func (m Message) At(path ...protowire.Number) []byte {
	value := m.First(path[0])
	if len(path) == 1 || value == nil {
		return value
	}
	inner, err := Fields(value)
	if err != nil {
		return nil
	}
	return inner.At(path[1:]...)
}

// Fields decodes the length-delimited fields of a protobuf message and skips numeric fields. Errors wrap ErrUnknownEncoding.
func Fields(message []byte) (Message, error) {
	fields := Message{}
	for field, err := range protofield.All(message) {
		if err != nil {
			return nil, errors.Join(ErrUnknownEncoding, err)
		}
		if field.Type == protowire.BytesType {
			fields[field.Number] = append(fields[field.Number], field.Bytes)
		}
	}
	return fields, nil
}

// DecodeObject decodes the object in a stored protobuf value, without its envelope.
func DecodeObject(value []byte) (Message, error) {
	envelope, found := bytes.CutPrefix(value, []byte(protobufPrefix))
	if !found {
		return nil, ErrUnknownEncoding
	}
	outer, err := Fields(envelope)
	if err != nil {
		return nil, err
	}
	return Fields(outer.First(envelopeObject))
}

// Group returns the object's API group. It is empty for the core group and for an opaque value.
func (m Meta) Group() string {
	name, _, found := strings.Cut(m.APIVersion, "/")
	if !found {
		return ""
	}
	return name
}
