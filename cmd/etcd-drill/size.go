package main

import (
	"strconv"

	"github.com/docker/go-units"

	"github.com/etcd-drill/etcd-drill/internal/sys/quantity"
)

// byteSize is a flag value for a number of bytes, such as 10GiB, 10Gi, 500M or 4096. Units are powers of 1024.
type byteSize int64

// String implements pflag.Value.
func (b *byteSize) String() string {
	if *b == 0 {
		return "0" // pflag omits a default of "0" from the help
	}
	return units.BytesSize(float64(*b))
}

// Set implements pflag.Value.
func (b *byteSize) Set(text string) error {
	parsed, err := quantity.ParseSize(text)
	if err == nil {
		*b = byteSize(parsed)
	}
	return err
}

// Type implements pflag.Value.
func (b *byteSize) Type() string { return "size" }

// byteCount is a flag value for a number of bytes that accepts everything that an integer flag accepts, and also the units of byteSize.
type byteCount int

// String implements pflag.Value. The number is exact, because it is used in the command that replays a rehearsal.
func (b *byteCount) String() string { return strconv.Itoa(int(*b)) }

// Set implements pflag.Value.
func (b *byteCount) Set(text string) error {
	parsed, err := quantity.ParseCount(text)
	if err == nil {
		*b = byteCount(parsed)
	}
	return err
}

// Type implements pflag.Value.
func (b *byteCount) Type() string { return "size" }
