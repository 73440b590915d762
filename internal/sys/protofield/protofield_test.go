package protofield_test

import (
	"errors"
	"reflect"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// message has the string "a" in field 1, the varint 300 in field 2, a fixed32 in field 3 and the string "b" in field 1.
	message = "\x0a\x01a" + "\x10\xac\x02" + "\x1d\x01\x00\x00\x00" + "\x0a\x01b"
	// truncatedField is field 4, with one of its five bytes.
	truncatedField = "\x22\x05x"
)

func messageFields() []protofield.Field {
	return []protofield.Field{
		{Number: 1, Type: protowire.BytesType, Bytes: []byte("a")},
		{Number: 2, Type: protowire.VarintType, Varint: 300},
		{Number: 3, Type: protowire.Fixed32Type},
		{Number: 1, Type: protowire.BytesType, Bytes: []byte("b")},
	}
}

func TestAll(t *testing.T) {
	for input, wantErr := range map[string]error{message: nil, message + truncatedField: protofield.ErrMalformed} {
		var got []protofield.Field
		var gotErr error
		for field, err := range protofield.All([]byte(input)) {
			gotErr = err
			if err == nil {
				got = append(got, field)
			}
		}
		if want := messageFields(); !reflect.DeepEqual(got, want) || !errors.Is(gotErr, wantErr) {
			t.Errorf("All(%q) = %v, %v; want %v, %v", input, got, gotErr, want, wantErr)
		}
	}
}

func TestFirst(t *testing.T) {
	fields := messageFields()
	for number, want := range map[protowire.Number]protofield.Field{1: fields[0], 2: fields[1], 4: {}, 5: {}} {
		if got := protofield.First([]byte(message+truncatedField), number); !reflect.DeepEqual(got, want) {
			t.Errorf("field %d: got %v, want %v", number, got, want)
		}
	}
}
