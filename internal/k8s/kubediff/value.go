package kubediff

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// Meta is what a stored value tells about its object, whatever the type of the object is.
type Meta struct {
	APIVersion, Kind, Namespace, Name, UID string
	// Sealed is set for a value that is encrypted at rest, or of an encoding that this package cannot read. The other fields are then empty.
	Sealed bool
	// Encrypted is set for a value that is encrypted at rest.
	Encrypted bool
}

// The marks that begin a stored value: k8s.io/apimachinery/pkg/runtime/serializer/protobuf,
// k8s.io/apiserver/pkg/server/options/encryptionconfig,
// and k8s.io/apimachinery/pkg/runtime/serializer/cbor.
const (
	protobufMark  = "k8s\x00"
	encryptedMark = "k8s:enc:"
	cborMark      = "\xd9\xd9\xf7"
)

// ErrForeign marks a value that no API server has written.
var ErrForeign = errors.New("the value is in no encoding of Kubernetes")

// ReadMeta reads the metadata of a stored value.
func ReadMeta(value []byte) (Meta, error) {
	switch {
	case bytes.HasPrefix(value, []byte(encryptedMark)):
		return Meta{Sealed: true, Encrypted: true}, nil
	case bytes.HasPrefix(value, []byte(cborMark)):
		return Meta{Sealed: true}, nil
	case bytes.HasPrefix(value, []byte(protobufMark)):
		return readProtobuf(value[len(protobufMark):])
	case bytes.HasPrefix(value, []byte("{")):
		var object struct {
			APIVersion, Kind string
			Metadata         struct{ Namespace, Name, UID string }
		}
		if err := json.Unmarshal(value, &object); err != nil {
			return Meta{}, errors.Join(ErrForeign, err)
		}
		m := object.Metadata
		return Meta{APIVersion: object.APIVersion, Kind: object.Kind, Namespace: m.Namespace, Name: m.Name, UID: m.UID}, nil
	}
	return Meta{}, ErrForeign
}

// readProtobuf reads the envelope, runtime.Unknown: field 1 has apiVersion and kind, field 2 the object. All types of Kubernetes have their
// ObjectMeta in field 1, with name, namespace and UID in fields 1, 3 and 5.
func readProtobuf(envelope []byte) (Meta, error) {
	outer, err := Fields(envelope)
	if err != nil {
		return Meta{}, err
	}
	kind, err := Fields(outer.First(1))
	if err != nil {
		return Meta{}, err
	}
	object, err := Fields(outer.First(2))
	if err != nil {
		return Meta{}, err
	}
	meta, err := Fields(object.First(1))
	return Meta{
		APIVersion: string(kind.First(1)), Kind: string(kind.First(2)),
		Name: string(meta.First(1)), Namespace: string(meta.First(3)), UID: string(meta.First(5)),
	}, err
}

// Message holds the texts, bytes and messages in a protobuf message, by field number.
type Message map[protowire.Number][][]byte

// First returns the first value of a field; nil for none.
func (m Message) First(field protowire.Number) []byte {
	if len(m[field]) == 0 {
		return nil
	}
	return m[field][0]
}

// At follows a path of fields through nested messages; nil if one is missing.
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

// Fields splits a protobuf message. Numbers are left out.
func Fields(message []byte) (Message, error) {
	fields := Message{}
	for field, err := range protofield.All(message) {
		if err != nil {
			return nil, errors.Join(ErrForeign, err)
		}
		if field.Type == protowire.BytesType {
			fields[field.Number] = append(fields[field.Number], field.Bytes)
		}
	}
	return fields, nil
}

// Stored returns the object in a protobuf value, without its envelope.
func Stored(value []byte) (Message, error) {
	envelope, found := bytes.CutPrefix(value, []byte(protobufMark))
	if !found {
		return nil, ErrForeign
	}
	outer, err := Fields(envelope)
	if err != nil {
		return nil, err
	}
	return Fields(outer.First(2))
}

// Group returns the API group of the object; empty for the core group, and for a sealed value.
func (m Meta) Group() string {
	name, _, found := strings.Cut(m.APIVersion, "/")
	if !found {
		return ""
	}
	return name
}
