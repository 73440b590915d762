package spec

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

type timeoutKey struct{}

// WithTimeoutFlag returns a context that tells ScenarioRun the value of --timeout. It sets no deadline.
func WithTimeoutFlag(ctx context.Context, timeout time.Duration) context.Context {
	return context.WithValue(ctx, timeoutKey{}, timeout)
}

// ScenarioRun describes how the spec's scenario is run.
func ScenarioRun(ctx context.Context, s Spec, goals report.Goals) scenario.Run {
	timeout, _ := ctx.Value(timeoutKey{}).(time.Duration)
	return scenario.Run{
		Members:        s.Members,
		HasAuth:        s.Auth,
		HasApplication: s.App != nil,
		HasOwnRestore:  s.hasOwnRestore(),
		Timeout:        timeout,
		RTO:            goals.RTO,
		RPO:            goals.RPO,
		MaxLost:        goals.MaxLost,
	}
}

// ScenarioWarnings returns the warnings that the preview and the run of the spec's scenario share, each with its file and line.
func ScenarioWarnings(s Spec, parsed scenario.Scenario, run scenario.Run) (warnings []string) {
	for _, warning := range parsed.Warnings(run) {
		warnings = append(warnings, InScenarioFile(s, warning).Error())
	}
	return warnings
}
