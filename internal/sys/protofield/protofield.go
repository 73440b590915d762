// Package protofield reads the fields of a protobuf message without its schema and without copying their values.
package protofield

import (
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrMalformed is returned for data that is not in the protobuf wire format.
var ErrMalformed = errors.New("malformed protobuf message")

// Field is one field of a message. Only the values of length-delimited and varint fields are decoded.
type Field struct {
	Number protowire.Number
	Type   protowire.Type
	// Bytes is the value of a length-delimited field: a string, bytes or a nested message. It shares memory with the message.
	Bytes []byte
	// Varint is the value of a varint field.
	Varint uint64
}

// All returns an iterator over the fields of a message, in wire order. At the first malformed field, it yields an error wrapping
// ErrMalformed and stops.
func All(message []byte) iter.Seq2[Field, error] {
	return func(yield func(Field, error) bool) {
		for rest := message; len(rest) > 0; {
			number, wireType, size := protowire.ConsumeField(rest)
			if size < 0 {
				yield(Field{}, fmt.Errorf("%w: %w", ErrMalformed, protowire.ParseError(size)))
				return
			}
			_, _, tagSize := protowire.ConsumeTag(rest)
			field := Field{Number: number, Type: wireType}
			switch wireType {
			case protowire.BytesType:
				field.Bytes, _ = protowire.ConsumeBytes(rest[tagSize:])
			case protowire.VarintType:
				field.Varint, _ = protowire.ConsumeVarint(rest[tagSize:])
			}
			if !yield(field, nil) {
				return
			}
			rest = rest[size:]
		}
	}
}

// First returns the first field with the given number. It returns the zero Field if the message ends, or is malformed, before that field.
// Data after the field is not read.
func First(message []byte, number protowire.Number) Field {
	for field, err := range All(message) {
		if err == nil && field.Number == number {
			return field
		}
	}
	return Field{}
}
