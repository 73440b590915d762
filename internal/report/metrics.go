package report

import (
	"slices"
	"time"
)

// MetricPrefix starts the name of every metric.
const MetricPrefix = "etcd_drill_"

// The values of the label "reason" of etcd_drill_failure.
const (
	reasonVerification = "verification" // the data is corrupt or incomplete, or an additional check failed
	reasonBackupAge    = "backup_age"   // the backup is too old
	reasonTarget       = "target"       // any other target was missed
	reasonNoVerdict    = "no_verdict"
)

// Metric is one sample of a gauge.
type Metric struct {
	Name, Help string
	Value      float64
	Labels     map[string]string
}

// Metrics returns the result of a run for a monitoring system. For several drills, it reports the longest recovery, the oldest backup and
// the greatest loss. Values that were not measured are omitted.
//
// Never change a help text. Node exporter drops a metric whose help text differs between two files, and one of the files may have been
// written by an earlier release.
func (s Summary) Metrics(at time.Time) (all []Metric) {
	set := func(name, help string, value float64, labels map[string]string) {
		all = append(all, Metric{MetricPrefix + name, help, value, labels})
	}
	passed := map[bool]float64{true: 1}
	set("passed", "1 if the last test passed, 0 if it failed or has no verdict.", passed[s.Result() == Passed], nil)
	set("last_run_timestamp_seconds", "When the last test ended.", float64(at.Unix()), nil)
	if s.Result() != Passed {
		set("failure", "1 if the last test did not pass, labeled with the most severe reason.", 1, map[string]string{"reason": s.failureReason()})
	}
	measured := func(name, help, target string, unit float64) {
		if highest, known := s.worst(target); known {
			set(name, help, float64(highest)/unit, nil)
		}
	}
	measured("recovery_seconds", "Time from the disaster, or from the opened backup, to the first write.", TargetRTO, float64(time.Second))
	measured("lost_writes", "Acknowledged writes that the recovery lost.", TargetMaxLost, 1)
	var slowest Report
	var keys int64
	oldest, met := time.Duration(-1), map[string]bool{}
	for _, r := range s.Drills {
		if r.RTO.Complete && r.RTO.Total >= slowest.RTO.Total {
			slowest = r
		}
		keys = max(keys, r.Verdict.Compared.Keys)
		if r.Backup != nil {
			if age, unknown := r.backupAge(); unknown == "" {
				oldest = max(oldest, age)
			}
		}
		for _, target := range r.Targets {
			was, known := met[target.Name]
			met[target.Name] = target.Met && (was || !known)
		}
	}
	phases := map[string]time.Duration{} // a runbook can use the same step name twice
	for _, part := range slowest.RTO.Parts {
		phases[part.Name] += part.Duration
	}
	for name, took := range phases {
		set("recovery_phase_seconds", "Time of a phase of the recovery.", took.Seconds(), map[string]string{"phase": name})
	}
	if keys > 0 {
		set("keys", "Keys of the recovered cluster.", float64(keys), nil)
	}
	if oldest >= 0 {
		set("backup_age_seconds", "Age of the backup when the test began.", oldest.Seconds(), nil)
	}
	for name, is := range met {
		set("target_met", "1 if the target was met, 0 if it was missed or not measured.", passed[is], map[string]string{"target": name})
	}
	return all
}

// failureReason returns the most severe reason why the run did not pass. There is only one, so that a run fires only one alert.
func (s Summary) failureReason() string {
	reasons := mapped(s.Drills, Report.failureReason)
	for _, reason := range []string{reasonVerification, reasonBackupAge, reasonTarget} {
		if slices.Contains(reasons, reason) {
			return reason
		}
	}
	return reasonNoVerdict
}

// failureReason returns why the result is Failed, or "" for any other result.
func (r Report) failureReason() string {
	missed := r.missed()
	switch {
	case r.Result() != Failed:
		return ""
	case r.Hold(Goals{}).Result() == Failed: // it fails even without targets
		return reasonVerification
	case r.Backup != nil && (slices.Contains(missed, TargetRPO) || slices.Contains(missed, TargetCanary)):
		return reasonBackupAge
	}
	return reasonTarget
}

// worst returns the highest measured value of a target. The value is unknown if a drill did not measure it.
func (s Summary) worst(target string) (highest int64, known bool) {
	for _, r := range s.Drills {
		measured, unknown := r.measure(target)
		if unknown != "" {
			return 0, false
		}
		highest = max(highest, measured)
	}
	return highest, len(s.Drills) > 0
}
