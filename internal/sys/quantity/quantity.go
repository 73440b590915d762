// Package quantity parses the durations and sizes of flags and of a scenario file's settings.
package quantity

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/docker/go-units"
	"github.com/prometheus/common/model"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// maxFractionalDays limits values such as 1.5d, so that converting them cannot overflow a time.Duration (about 292 years).
const maxFractionalDays = 100 * 365

// ParseDuration accepts Go durations such as 60s or 1.5h, Prometheus durations such as 1d12h or 2w, and fractional days such as 1.5d.
func ParseDuration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if days, isDays := strings.CutSuffix(text, "d"); isDays {
		if n, err := strconv.ParseFloat(days, 64); err == nil && n >= 0 && n < maxFractionalDays {
			return time.Duration(n * float64(24*time.Hour)), nil
		}
	}
	if parsed, err := time.ParseDuration(text); err == nil {
		return parsed, nil
	}
	if parsed, err := model.ParseDuration(text); err == nil {
		return time.Duration(parsed), nil
	}
	if _, err := strconv.ParseUint(text, 10, 32); err == nil {
		return 0, problem.Next(errors.New("missing unit"), "Use %ss, %[1]sm or %[1]sd", text)
	}
	return 0, errors.New("must be a duration such as 60s, 15m, 1h30m or 1d12h")
}

// ParseSize accepts a positive number of bytes, such as 10GiB, 10Gi, 500M or 4096. Units are powers of 1024.
func ParseSize(text string) (int64, error) {
	if strings.HasSuffix(text, "i") { // a Kubernetes quantity
		text += "B"
	}
	n, err := units.RAMInBytes(text)
	if err != nil || n <= 0 {
		return 0, errors.New("must be a positive size such as 10GiB, 10Gi, 500M or 4096")
	}
	return n, nil
}

// ParseCount accepts everything that an integer flag accepts, and also the units of ParseSize.
func ParseCount(text string) (int, error) {
	if n, err := strconv.ParseInt(text, 0, strconv.IntSize); err == nil {
		return int(n), nil
	}
	size, err := ParseSize(text)
	if err != nil || size > math.MaxInt32 {
		return 0, errors.New("must be a size such as 100 or 4Ki")
	}
	return int(size), nil
}
