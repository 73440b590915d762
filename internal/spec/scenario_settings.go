package spec

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/quantity"
)

// fileSettings returns the settings in the spec's scenario, unless they have already been applied.
func (s Spec) fileSettings() []scenario.Setting {
	if s.Scenario == "" || s.isDerived {
		return nil
	}
	parsed, _ := ParseScenario(s) // Check reports the error
	return parsed.Settings
}

// WithFileSettings returns a valid spec with the settings of its scenario in those fields that are at their defaults.
func WithFileSettings(s Spec) Spec {
	s, _ = s.withFileSettings() // Check reports the error
	return s
}

// WithSettingsMoved is like WithFileSettings, and also removes those settings from the scenario, so that a field that is reset to its
// default stays so. Each setting must have one line, which becomes blank.
func WithSettingsMoved(s Spec) Spec {
	lines := strings.Split(s.Scenario, "\n")
	for _, setting := range slices.DeleteFunc(s.fileSettings(), IsTarget) {
		lines[setting.Line-1] = ""
	}
	s = WithFileSettings(s)
	s.Scenario = strings.Join(lines, "\n")
	return s
}

func (s Spec) withFileSettings() (Spec, error) {
	given := s
	for _, setting := range s.fileSettings() {
		for _, f := range fields() {
			if f.flag != setting.Flag || f.isSet(&given) {
				continue
			}
			if err := setField(f.in(&s), setting); err != nil {
				err = fmt.Errorf("invalid %s %q: %w", setting.Flag, setting.Value, err)
				return given, InScenarioFile(s, scenario.ErrorAt(setting.Line, err))
			}
		}
	}
	return s, nil
}

// setField stores a setting in its field. A setting that can be repeated is added to the field's list.
func setField(field reflect.Value, setting scenario.Setting) error {
	switch field.Kind() {
	case reflect.Bool:
		value, err := strconv.ParseBool(setting.Value)
		field.SetBool(value)
		return err
	case reflect.Int:
		value, err := quantity.ParseCount(setting.Value)
		field.SetInt(int64(value))
		return err
	case reflect.Uint64:
		value, err := strconv.ParseUint(setting.Value, 0, 64)
		field.SetUint(value)
		return err
	default:
		field.SetString(strings.TrimSpace(field.String() + " " + setting.Value))
		return nil
	}
}

// Goals returns the caller's targets, and those of the spec's scenario that the caller has not set.
func Goals(s Spec, goals report.Goals) (report.Goals, error) {
	if err := goals.Check(); err != nil {
		return goals, err
	}
	isSet := map[string]bool{
		report.TargetRTO:     goals.RTO != nil,
		report.TargetRPO:     goals.RPO != nil,
		report.TargetMaxLost: goals.MaxLost != nil,
	}
	for _, setting := range s.fileSettings() {
		if !IsTarget(setting) || isSet[setting.Flag] {
			continue
		}
		if err := SetTarget(&goals, s, setting); err != nil {
			return goals, InScenarioFile(s, scenario.ErrorAt(setting.Line, err))
		}
	}
	return goals, nil
}

// IsTarget reports whether a setting is a recovery target.
func IsTarget(setting scenario.Setting) bool {
	return slices.Contains([]string{report.TargetRTO, report.TargetRPO, report.TargetMaxLost}, setting.Flag)
}

// SetTarget adds a target from the scenario of s to goals.
func SetTarget(goals *report.Goals, s Spec, target scenario.Setting) error {
	if target.Flag != report.TargetRTO && s.App != nil {
		return fmt.Errorf("%s cannot be used with --app, because your application's writes are not recorded", target.Flag)
	}
	duration, err := quantity.ParseDuration(target.Value)
	switch target.Flag {
	case report.TargetRTO:
		goals.RTO = &duration
	case report.TargetRPO:
		goals.RPO = &duration
	default:
		goals.MaxLost = new(int64)
		if *goals.MaxLost, err = strconv.ParseInt(target.Value, 0, 64); err != nil {
			err = errors.New("must be a whole number")
		}
	}
	if err != nil {
		return fmt.Errorf("invalid %s %q: %w", target.Flag, target.Value, err)
	}
	return goals.Check()
}

// settingWarnings describes the scenario's settings that the spec's own fields override.
func (s Spec) settingWarnings() (warnings []string) {
	s = WithFileSettings(s)
	s.TLS = s.StartOptions().TLS
	for _, setting := range s.fileSettings() {
		for _, f := range fields() {
			if f.flag == setting.Flag && !isSameValue(setting.Value, f.in(&s).Interface()) {
				warnings = append(warnings, fmt.Sprintf("the scenario's setting \"%s: %s\" has no effect, because Spec.%s takes precedence",
					setting.Flag, setting.Value, f.name))
			}
		}
	}
	return warnings
}

// isSameValue reports whether the text of a setting stands for a field's value or, if that is a list, for one of its items.
func isSameValue(text string, value any) bool {
	switch value := value.(type) {
	case bool:
		parsed, err := strconv.ParseBool(text)
		return err == nil && parsed == value
	case int:
		parsed, err := quantity.ParseCount(text)
		return err == nil && parsed == value
	case uint64:
		parsed, err := strconv.ParseUint(text, 0, 64)
		return err == nil && parsed == value
	}
	return slices.Contains(strings.Fields(fmt.Sprint(value)), strings.TrimLeft(text, "-"))
}
