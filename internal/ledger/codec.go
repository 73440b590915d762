package ledger

import (
	"encoding/binary"
	"encoding/hex"
)

// Codec is the binary encoding of a type. A value is encoded relative to the previous value of its stream, because neighbors in a sorted
// stream have similar keys and revisions. The first value follows the zero value.
type Codec[T any] struct {
	// Encode writes every field of value.
	Encode func(e *Encoder, value, previous *T)
	// Decode reads the fields in the same order. On entry, value holds the previous value.
	Decode func(d *Decoder, value *T)
}

// Run directories store the next three encodings, so they must not change.

// RecordCodec returns the binary encoding of a Record.
func RecordCodec() Codec[Record] {
	return Codec[Record]{
		Encode: func(e *Encoder, r, previous *Record) {
			e.Int(r.Rev - previous.Rev)
			e.Int(r.Sub)
			e.Key(r.Key, previous.Key)
			e.Bool(r.Delete)
			e.Digest(r.Digest)
			e.Int(r.Rev - r.Create)
			e.Int(r.Rev - r.Mod)
			e.Int(r.Version)
			e.Int(r.Lease)
		},
		Decode: func(d *Decoder, r *Record) {
			r.Rev += d.Int()
			r.Sub = d.Int()
			r.Key = d.Key(r.Key)
			r.Delete = d.Bool()
			r.Digest = d.Digest()
			r.Create = r.Rev - d.Int()
			r.Mod = r.Rev - d.Int()
			r.Version = d.Int()
			r.Lease = d.Int()
		},
	}
}

// KeyValueCodec returns the binary encoding of a KeyValue.
func KeyValueCodec() Codec[KeyValue] {
	return Codec[KeyValue]{
		Encode: func(e *Encoder, kv, previous *KeyValue) {
			e.Key(kv.Key, previous.Key)
			e.Digest(kv.Digest)
			e.Int(kv.Mod - previous.Mod)
			e.Int(kv.Mod - kv.Create)
			e.Int(kv.Version)
			e.Int(kv.Lease)
		},
		Decode: func(d *Decoder, kv *KeyValue) {
			kv.Key = d.Key(kv.Key)
			kv.Digest = d.Digest()
			kv.Mod += d.Int()
			kv.Create = kv.Mod - d.Int()
			kv.Version = d.Int()
			kv.Lease = d.Int()
		},
	}
}

// LeaseCodec returns the binary encoding of a Lease.
func LeaseCodec() Codec[Lease] {
	return Codec[Lease]{
		Encode: func(e *Encoder, l, previous *Lease) {
			e.Int(l.ID - previous.ID)
			e.Int(l.TTL)
			e.Int(l.Left)
			var last Key
			// The list has no length: true precedes each key, and false ends the list.
			for _, key := range l.Keys {
				e.Bool(true)
				e.Key(key, last)
				last = key
			}
			e.Bool(false)
		},
		Decode: func(d *Decoder, l *Lease) {
			l.ID += d.Int()
			l.TTL = d.Int()
			l.Left = d.Int()
			l.Keys = nil
			var last Key
			for d.Bool() {
				last = d.Key(last)
				l.Keys = append(l.Keys, last)
			}
		},
	}
}

// Encoder collects the fields of the values in one block. Digests are random, so they are kept apart from the fields that compress well.
type Encoder struct {
	fields  []byte
	digests []byte
}

// Int writes a number. Numbers close to zero take one byte.
func (e *Encoder) Int(n int64) { e.fields = binary.AppendVarint(e.fields, n) }

// Bool writes a flag.
func (e *Encoder) Bool(set bool) {
	if set {
		e.Int(1)
	} else {
		e.Int(0)
	}
}

// Text writes arbitrary bytes.
func (e *Encoder) Text(text string) {
	e.Int(int64(len(text)))
	e.fields = append(e.fields, text...)
}

// Key writes a key without the prefix that it shares with the previous key.
func (e *Encoder) Key(key, previous Key) {
	shared := 0
	for shared < len(key) && shared < len(previous) && key[shared] == previous[shared] {
		shared++
	}
	e.Int(int64(shared))
	e.Text(string(key[shared:]))
}

// Digest writes a value's digest. A hexadecimal digest from the package-level Digest function is stored as raw bytes, in half the space.
// Any other string, such as the empty digest of a delete, is stored as text.
func (e *Encoder) Digest(digest string) {
	raw, ok := parseDigest(digest)
	e.Bool(ok)
	if ok {
		e.digests = append(e.digests, raw[:]...)
	} else {
		e.Text(digest)
	}
}

// parseDigest returns the bytes of a digest. ok is false unless encoding them again yields the same string.
func parseDigest(digest string) (raw [digestBytes]byte, ok bool) {
	var text [2 * digestBytes]byte
	if len(digest) != len(text) {
		return raw, false
	}
	copy(text[:], digest)
	if _, err := hex.Decode(raw[:], text[:]); err != nil {
		return raw, false
	}
	hex.Encode(text[:], raw[:]) // Decode also accepts uppercase digits
	return raw, string(text[:]) == digest
}

// Decoder reads the fields that an Encoder wrote. Its methods return zero values once they have met invalid data, which the stream then
// reports as an error.
type Decoder struct {
	fields  []byte
	digests []byte
	invalid bool
}

// fail marks the block as invalid and discards the rest of it.
func (d *Decoder) fail() { *d = Decoder{invalid: true} }

// Int reads a number.
func (d *Decoder) Int() int64 {
	n, size := binary.Varint(d.fields)
	if size <= 0 {
		d.fail()
		return 0
	}
	d.fields = d.fields[size:]
	return n
}

// Bool reads a flag.
func (d *Decoder) Bool() bool { return d.Int() != 0 }

// Text reads arbitrary bytes.
func (d *Decoder) Text() string { return string(d.bytes()) }

// bytes reads the output of Encoder.Text without copying it.
func (d *Decoder) bytes() []byte {
	size := d.Int()
	if size < 0 || size > int64(len(d.fields)) {
		d.fail()
		return nil
	}
	text := d.fields[:size]
	d.fields = d.fields[size:]
	return text
}

// Key reads a key, given the previous key.
func (d *Decoder) Key(previous Key) Key {
	shared := d.Int()
	if shared < 0 || shared > int64(len(previous)) {
		d.fail()
		return ""
	}
	return Key(string(previous[:shared]) + string(d.bytes()))
}

// Digest reads the output of Encoder.Digest.
func (d *Decoder) Digest() string {
	if !d.Bool() {
		return d.Text()
	}
	if len(d.digests) < digestBytes {
		d.fail()
		return ""
	}
	var text [2 * digestBytes]byte
	hex.Encode(text[:], d.digests[:digestBytes])
	d.digests = d.digests[digestBytes:]
	return string(text[:])
}
