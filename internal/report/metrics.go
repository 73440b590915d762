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
	Name   string
	Help   string
	Value  float64
	Labels map[string]string
}

// Metrics returns the result of a run for a monitoring system. For several drills, it reports the longest recovery, the oldest backup and
// the greatest loss. Values that were not measured are omitted.
//
// Never change a help text. Node exporter drops a metric whose help text differs between two files, and one of the files may have been
// written by an earlier release.
func (s Summary) Metrics(at time.Time) []Metric {
	var metrics metricList
	passed := s.Result() == Passed
	metrics.add("passed", "1 if the last test passed, 0 if it failed or has no verdict.", gaugeValue(passed), nil)
	metrics.add("last_run_timestamp_seconds", "When the last test ended.", float64(at.Unix()), nil)
	if !passed {
		labels := map[string]string{"reason": s.failureReason()}
		metrics.add("failure", "1 if the last test did not pass, labeled with the most severe reason.", 1, labels)
	}
	if rto, known := s.highestValue(TargetRTO); known {
		metrics.add("recovery_seconds", "Time from the disaster, or from the opened backup, to the first write.",
			float64(rto)/float64(time.Second), nil)
	}
	if lost, known := s.highestValue(TargetMaxLost); known {
		metrics.add("lost_writes", "Acknowledged writes that the recovery lost.", float64(lost), nil)
	}
	for name, duration := range s.slowestRecoveryParts() {
		metrics.add("recovery_phase_seconds", "Time of a phase of the recovery.", duration.Seconds(), map[string]string{"phase": name})
	}
	var keys int64
	for _, r := range s.Drills {
		keys = max(keys, r.Verdict.Compared.Keys)
	}
	if keys > 0 {
		metrics.add("keys", "Keys of the recovered cluster.", float64(keys), nil)
	}
	if age, known := s.oldestBackupAge(); known {
		metrics.add("backup_age_seconds", "Age of the backup when the test began.", age.Seconds(), nil)
	}
	for name, met := range s.targetsMet() {
		labels := map[string]string{"target": name}
		metrics.add("target_met", "1 if the target was met, 0 if it was missed or not measured.", gaugeValue(met), labels)
	}
	return metrics
}

type metricList []Metric

// add appends a sample. The name must not include MetricPrefix.
func (l *metricList) add(name, help string, value float64, labels map[string]string) {
	*l = append(*l, Metric{Name: MetricPrefix + name, Help: help, Value: value, Labels: labels})
}

// gaugeValue returns 1 for true and 0 for false.
func gaugeValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// slowestRecoveryParts returns the duration of each part of the slowest complete recovery, by name.
func (s Summary) slowestRecoveryParts() map[string]time.Duration {
	var slowest RTO
	for _, r := range s.Drills {
		if r.RTO.Complete && !r.recoveredNothing() && r.RTO.Total >= slowest.Total {
			slowest = r.RTO
		}
	}
	durations := map[string]time.Duration{}
	for _, part := range slowest.Parts {
		durations[part.Name] += part.Duration // a runbook can use the same step name twice
	}
	return durations
}

// oldestBackupAge returns the greatest known backup age among the drills.
func (s Summary) oldestBackupAge() (oldest time.Duration, known bool) {
	for _, r := range s.Drills {
		if r.Backup == nil {
			continue
		}
		if age, unknown := r.backupAge(); unknown == "" {
			oldest = max(oldest, age)
			known = true
		}
	}
	return oldest, known
}

// targetsMet reports, by target name, whether every drill met the target.
func (s Summary) targetsMet() map[string]bool {
	met := map[string]bool{}
	for _, r := range s.Drills {
		for _, target := range r.Targets {
			metSoFar, seen := met[target.Name]
			met[target.Name] = target.Met && (metSoFar || !seen)
		}
	}
	return met
}

// failureReason returns the most severe reason why the run did not pass. There is only one, so that a run fires only one alert.
func (s Summary) failureReason() string {
	reasons := mapSlice(s.decisive(), Report.failureReason)
	for _, reason := range []string{reasonVerification, reasonBackupAge, reasonTarget} {
		if slices.Contains(reasons, reason) {
			return reason
		}
	}
	return reasonNoVerdict
}

// failureReason returns why the result is Failed, or "" for any other result.
func (r Report) failureReason() string {
	switch {
	case r.Result() != Failed:
		return ""
	case r.resultWithoutTargets() == Failed, r.hasConcern(Rewound):
		return reasonVerification
	case slices.ContainsFunc(r.missedTargets(), r.limitsBackupAge), r.hasConcern(SeriesStopped):
		return reasonBackupAge
	}
	return reasonTarget
}

// highestValue returns the highest measured value of a target. The value is unknown if a drill did not measure it.
func (s Summary) highestValue(target string) (highest int64, known bool) {
	for _, r := range s.Drills {
		measured, unknown := r.measure(target)
		if unknown != "" {
			return 0, false
		}
		highest = max(highest, measured)
	}
	return highest, len(s.Drills) > 0
}
