package main

import (
	"errors"

	"github.com/docker/go-units"
)

// byteSize is a flag value for a number of bytes, such as 10GiB, 500M or 4096. Units are powers of 1024.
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
	n, err := units.RAMInBytes(text)
	if err != nil || n <= 0 {
		return errors.New("must be a positive size such as 10GiB, 500M or 4096")
	}
	*b = byteSize(n)
	return nil
}

// Type implements pflag.Value.
func (b *byteSize) Type() string { return "size" }
