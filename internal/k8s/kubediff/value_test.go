package kubediff_test

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// protoFields maps field numbers to their values.
type protoFields = map[protowire.Number]string

// message builds a protobuf message with length-delimited fields.
func message(fields protoFields) string {
	var out []byte
	for number, value := range fields {
		out = protowire.AppendTag(out, number, protowire.BytesType)
		out = protowire.AppendString(out, value)
	}
	return string(out)
}

func TestReadMeta(t *testing.T) {
	objectMeta := message(protoFields{1: "web-1", 3: "shop", 5: "u1"}) // name, namespace, UID
	pod := message(protoFields{1: objectMeta, 2: "spec"})
	typeMeta := message(protoFields{1: "v1", 2: "Pod"})
	proto := "k8s\x00" + message(protoFields{1: typeMeta, 2: pod})
	for value, want := range map[string]kubediff.Meta{
		proto: {APIVersion: "v1", Kind: "Pod", Namespace: "shop", Name: "web-1", UID: "u1"},
		`{"apiVersion":"shop.example/v1","kind":"Relic","metadata":{"name":"r1","uid":"u2"}}`: {
			APIVersion: "shop.example/v1", Kind: "Relic", Name: "r1", UID: "u2",
		},
		"k8s:enc:aescbc:v1:k1:\x00\x01": {Opaque: true, Encrypted: true},
		"\xd9\xd9\xf7\xa1":              {Opaque: true},
	} {
		if got, err := kubediff.ReadMeta([]byte(value)); err != nil || got != want {
			t.Errorf("%q: got %+v and %v, want %+v", value, got, err, want)
		}
	}
	for _, value := range []string{"", "{", "hello", "k8s\x00\xff\xff\xff", proto[:20]} {
		if got, err := kubediff.ReadMeta([]byte(value)); !errors.Is(err, kubediff.ErrUnknownEncoding) {
			t.Errorf("%q: got %+v and %v, want %v", value, got, err, kubediff.ErrUnknownEncoding)
		}
	}
}
