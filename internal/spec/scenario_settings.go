package spec

import (
	"errors"
	"fmt"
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

// settingWarnings describes the scenario's settings that differ from the spec, which decides the cluster and the workload.
func (s Spec) settingWarnings() (warnings []string) {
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
