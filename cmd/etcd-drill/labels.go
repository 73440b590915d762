package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/pflag"
)

const (
	labelFlag = "label"
	// envLabels holds one label per line, because values can contain commas and spaces.
	envLabels = "ETCD_DRILL_LABELS"
)

// The limits on labels. Lengths are in characters.
const (
	maxLabels     = 64
	maxLabelKey   = 128
	maxLabelValue = 1024
)

// labelKey matches the characters of Kubernetes label keys, which include those that Docker recommends.
var labelKey = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._/-]*[A-Za-z0-9])?$`)

func addLabelFlag(flags *pflag.FlagSet) {
	flags.StringArray(labelFlag, nil,
		"add a label to the report and the history, for example ticket=OPS-7. Repeat the flag for more labels"+envHint(envLabels))
}

// givenLabels returns the values of --label, if the command has that flag.
func givenLabels(flags *pflag.FlagSet) []string {
	if flag := flags.Lookup(labelFlag); flag != nil {
		return flag.Value.(pflag.SliceValue).GetSlice()
	}
	return nil
}

// parseLabels returns the labels from the environment and then those from --label. As in docker and kubectl, a key's last value counts.
func parseLabels(proc *process, flags *pflag.FlagSet) (map[string]string, error) {
	labels := map[string]string{}
	for line := range strings.Lines(proc.getenv(envLabels)) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if err := addLabel(labels, line); err != nil {
			return nil, usage(fmt.Errorf("invalid label %.60q in $%s: %w", line, envLabels, err))
		}
	}
	for _, label := range givenLabels(flags) {
		if err := addLabel(labels, label); err != nil {
			return nil, usage(fmt.Errorf("invalid --%s %.60q: %w", labelFlag, label, err))
		}
	}
	if len(labels) > maxLabels {
		return nil, usage(fmt.Errorf("too many labels: got %d, but the limit is %d", len(labels), maxLabels))
	}
	return labels, nil
}

func addLabel(labels map[string]string, label string) error {
	switch key, value, found := strings.Cut(label, "="); {
	case !found:
		return errors.New("expected KEY=VALUE, for example environment=prod")
	case !labelKey.MatchString(key) || len(key) > maxLabelKey:
		return fmt.Errorf(`a key has 1 to %d ASCII letters, digits, ".", "_", "-" or "/", and starts and ends with a letter or digit`,
			maxLabelKey)
	case !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl):
		return errors.New("a value must be one line of UTF-8 text, without control characters")
	case utf8.RuneCountInString(value) > maxLabelValue:
		return fmt.Errorf("the value has %d characters, but the limit is %d", utf8.RuneCountInString(value), maxLabelValue)
	default:
		labels[key] = value
		return nil
	}
}
