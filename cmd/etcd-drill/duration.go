package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/spf13/pflag"
)

// duration is a flag value that accepts Go durations such as 60s or 1.5h, Prometheus durations such as 1d12h or 2w, and
// fractional days such as 1.5d.
type duration time.Duration

// maxFractionalDays limits values such as 1.5d, so that converting them cannot overflow a time.Duration (about 292 years).
const maxFractionalDays = 100 * 365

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
	text = strings.TrimSpace(text)
	if days, isDays := strings.CutSuffix(text, "d"); isDays {
		if n, err := strconv.ParseFloat(days, 64); err == nil && n >= 0 && n < maxFractionalDays {
			*d = duration(n * float64(24*time.Hour))
			return nil
		}
	}
	parsed, err := time.ParseDuration(text)
	if err == nil {
		*d = duration(parsed)
		return nil
	}
	if parsed, err := model.ParseDuration(text); err == nil {
		*d = duration(parsed)
		return nil
	}
	if _, err := strconv.ParseUint(text, 10, 32); err == nil {
		return fmt.Errorf("missing unit. Use %[1]ss, %[1]sm or %[1]sd", text)
	}
	return errors.New("must be a duration such as 60s, 15m, 1h30m or 1d12h")
}

// Type implements pflag.Value.
func (d *duration) Type() string { return "duration" }
