package main

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/sys/quantity"
)

// duration is a flag value in the syntax of quantity.ParseDuration.
type duration time.Duration

// durationVar defines a duration flag.
func durationVar(flags *pflag.FlagSet, target *time.Duration, name string, defaultValue time.Duration, description string) {
	*target = defaultValue
	flags.Var((*duration)(target), name, description)
}

// String implements pflag.Value.
func (d *duration) String() string {
	if *d == 0 {
		return "0" // pflag omits a default of "0" from the help
	}
	return time.Duration(*d).String()
}

// Set implements pflag.Value.
func (d *duration) Set(text string) error {
	parsed, err := quantity.ParseDuration(text)
	if err == nil {
		*d = duration(parsed)
	}
	return err
}

// Type implements pflag.Value.
func (d *duration) Type() string { return "duration" }
