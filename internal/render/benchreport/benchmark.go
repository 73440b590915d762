package benchreport

import (
	"bytes"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// DefaultValueBytes is the size of the values in a generated backup, unless the user specifies it.
const DefaultValueBytes = 1024

// Benchmark is the result of the bench command. The statistics are derived from the samples by package benchmark.
type Benchmark struct {
	SchemaVersion int               `json:"schemaVersion"`
	ToolVersion   string            `json:"toolVersion"`
	RunID         string            `json:"runID"`
	Execution     report.Execution  `json:"execution"`
	Labels        map[string]string `json:"labels,omitempty"`
	Folder        string            `json:"folder"`
	Elapsed       time.Duration     `json:"elapsedNanoseconds"`
	Machine       Machine           `json:"machine"`
	// Backups lists the user's backups as they were specified; empty if the backups were generated. Backup is the first of them, and the
	// only one of these fields that a benchmark without Format has.
	Backup  string   `json:"backup,omitempty"`
	Backups []string `json:"backups,omitempty"`
	// Builds lists the etcd builds. The others are compared with the first.
	Builds []Build `json:"builds"`
	Limits Limits  `json:"limits"`
	// RestoreCommands restore the backups instead of etcdutl. If there are several, there is only one build, and they are compared with the
	// first by the sum of their calls. BackupCommand has saved the generated data for them, if it is set.
	RestoreCommands []Command `json:"restoreCommands,omitempty"`
	BackupCommand   *Command  `json:"backupCommand,omitempty"`
	// WithoutTLS is set if the commands have restored generated data with --tls=false.
	WithoutTLS bool `json:"withoutTLS,omitempty"`
	// KnownFile is the value of --known, and Known describes the findings that it has accepted.
	KnownFile string   `json:"knownFile,omitempty"`
	Known     []string `json:"known,omitempty"`
	// EtcdFlags has the values of --etcd-flag.
	EtcdFlags []string `json:"etcdFlags,omitempty"`
	// Looks is the number of times that the run planned to test whether the samples decide the slowdown limit.
	Looks          int             `json:"looks"`
	Configurations []Configuration `json:"configurations"`
	Comparisons    []Comparison    `json:"comparisons"`
	Estimates      []Estimate      `json:"estimates"`
	// BackupComparisons compare each of the user's backups with the first. No limit applies to them.
	BackupComparisons []Comparison `json:"backupComparisons,omitempty"`
	// Failure is the reason why the run stopped early or is incomplete, if so. Evidence is the directory of a verification that did not pass.
	Failure  string `json:"failure,omitempty"`
	Evidence string `json:"evidence,omitempty"`
	// Warnings are those from the verifications.
	Warnings []string `json:"warnings,omitempty"`
	// Format is the evidence format, and Inventory measures each field as it was stored. The earliest benchmarks have neither.
	Format    int            `json:"format,omitempty"`
	Inventory map[string]int `json:"inventory,omitempty"`
}

// Machine describes the machine that ran a benchmark, and its load.
type Machine struct {
	OS          string `json:"os"`
	Arch        string `json:"arch"`
	CPU         string `json:"cpu"`
	CPUs        int    `json:"cpus"`
	MemoryBytes int64  `json:"memoryBytes"`
	// AvailableBytes is the memory that was available to the members at the start; 0 if they ran on a different machine.
	AvailableBytes int64  `json:"availableBytes"`
	Runtime        string `json:"runtime"`
	Engine         string `json:"engine,omitempty"`
	// Dir is the directory of the members' data.
	Dir string `json:"dir"`
	// Busy is the median fraction of the CPUs that other processes used between the rounds.
	Busy float64 `json:"busy"`
	// Overloaded describes the load average if it was too high after any restore.
	Overloaded string `json:"overloaded,omitempty"`
}

// Build is an etcd build in a benchmark.
type Build struct {
	Name    string `json:"name"`              // empty for a single build without a name
	Etcd    string `json:"etcd"`              // a version, an image or a path; empty for the default
	Version string `json:"version,omitempty"` // as printed by etcd; empty if the build never ran
}

// Limits are the thresholds of a benchmark. Zero means no limit.
type Limits struct {
	RTO      time.Duration `json:"rtoNanoseconds,omitempty"`
	Slowdown float64       `json:"slowdown,omitempty"` // 0.2 for 20%
}

// Configuration is one combination of a backup, a cluster size, a build and a restore command.
type Configuration struct {
	// Name is the name in the Go benchmark format, without "BenchmarkRestore/".
	Name       string `json:"name"`
	Backup     string `json:"backup,omitempty"`     // the unique name of the user's backup; empty without Benchmark.Format
	Size       string `json:"size,omitempty"`       // the requested size of a generated backup, for example "16MiB"
	ValueBytes int    `json:"valueBytes,omitempty"` // 0 for the user's backup
	Members    int    `json:"members"`
	Build      int    `json:"build"`             // index in Benchmark.Builds
	Command    int    `json:"command,omitempty"` // index in Benchmark.RestoreCommands, if there are any
	SizeBytes  int64  `json:"sizeBytes"`         // of the extracted database
	Keys       int64  `json:"keys"`
	// Reclaimable is nil for a generated backup, and in a benchmark without Format.
	Reclaimable *Reclaimable `json:"reclaimable,omitempty"`
	// Saved is nil without Benchmark.BackupCommand.
	Saved *Saved `json:"saved,omitempty"`
	// Unverified says what the verification could not compare, because only the restore command reads all of the user's backup.
	Unverified string `json:"unverified,omitempty"`
	// Verification is the result of comparing the restored members with the backup; empty if it did not run.
	Verification report.Result `json:"verification,omitempty"`
	Samples      []report.RTO  `json:"samples"`
	// Launches holds the part of each sample's start phase until the members' processes were running. Up to evidence format 11, it is empty:
	// the start phase ended there, and the election included the loading of the databases.
	Launches []time.Duration `json:"launchesNanoseconds,omitempty"`

	// Median is the median recovery time, and Interval its 95% confidence interval; nil if there are too few samples.
	Median   time.Duration         `json:"medianNanoseconds"`
	Interval *Range[time.Duration] `json:"intervalNanoseconds,omitempty"`
	// Phases holds the median of each phase up to the first write.
	Phases []Phase `json:"phases"`
}

// Reclaimable is the space in a backup that a defragmentation and a compaction would reclaim.
type Reclaimable struct {
	FreeBytes        int64 `json:"freeBytes"`
	OldRevisionBytes int64 `json:"oldRevisionBytes"`
	// Leases is the number of leases, whose space neither reclaims.
	Leases int64 `json:"leases,omitempty"`
}

// Range is a confidence interval.
type Range[T any] struct {
	Low  T `json:"low"`
	High T `json:"high"`
}

// Phase is the median duration of a phase.
type Phase struct {
	Name   string        `json:"name"`
	Median time.Duration `json:"medianNanoseconds"`
}

// Comparison compares a configuration with the one that differs only in using the first variant, or the first backup.
type Comparison struct {
	// Base and Candidate are indexes in Benchmark.Configurations.
	Base      int `json:"base"`
	Candidate int `json:"candidate"`
	// Slowdown is 0.5 if the candidate takes 50% longer. Interval is nil if there are too few samples.
	Slowdown   float64         `json:"slowdown"`
	Interval   *Range[float64] `json:"interval,omitempty"`
	Confidence float64         `json:"confidence"`
	// Phase is the phase that grew the most.
	Phase string `json:"phase"`
	// Result is empty if there is no slowdown limit.
	Result report.Result `json:"result,omitempty"`
	// OutOfTime is set if the comparison is undecided, and its restores have reached the time limit for further samples.
	OutOfTime bool `json:"outOfTime,omitempty"`
}

// Estimate is a straight line through the samples of the configurations that differ only in size.
type Estimate struct {
	// Configuration is the index of the first of these configurations.
	Configuration int `json:"configuration"`
	// Unavailable is the reason why there is no estimate. The fields below are then zero.
	Unavailable string               `json:"unavailable,omitempty"`
	Fixed       time.Duration        `json:"fixedNanoseconds"`
	PerGiB      time.Duration        `json:"perGiBNanoseconds"`
	Interval    Range[time.Duration] `json:"perGiBIntervalNanoseconds"`
	// ValidBytes is the size up to which the time is expected to grow linearly.
	ValidBytes int64 `json:"validBytes"`
	// MeasuredBytes is the largest size to which the line was fitted.
	MeasuredBytes int64 `json:"measuredBytes,omitempty"`
	// LargestBytes is the largest database that meets the RTO, up to Reach. It is nil without an RTO, for an incomplete benchmark, and if
	// a measured size up to it has missed the RTO.
	LargestBytes *int64 `json:"largestBytes,omitempty"`
	// LargestInterval is LargestBytes for the two ends of Interval. It is nil if LargestBytes is below the smallest measured size.
	LargestInterval *Range[int64] `json:"largestBytesInterval,omitempty"`
}

// Reach returns the size up to which the estimate may show that a target is met. Farther out, the error of extrapolating can far exceed
// the confidence interval; see docs/developers/benchmarks.md.
func (e Estimate) Reach() int64 { return min(2*e.MeasuredBytes, e.ValidBytes) }

// MarshalJSON implements json.Marshaler. Arrays are empty instead of null, and the result is added.
func (b Benchmark) MarshalJSON() ([]byte, error) {
	type fields Benchmark
	b.Configurations = append([]Configuration{}, b.Configurations...)
	for i := range b.Configurations {
		c := &b.Configurations[i]
		c.Samples = append([]report.RTO{}, c.Samples...)
		c.Phases = append([]Phase{}, c.Phases...)
	}
	b.Comparisons = append([]Comparison{}, b.Comparisons...)
	b.Estimates = append([]Estimate{}, b.Estimates...)
	var text bytes.Buffer
	err := report.WriteJSON(&text, struct { // unlike json.Marshal, it leaves the escaping of HTML to the outer encoder
		Result report.Result `json:"result"`
		fields
	}{b.Result(), fields(b)})
	return text.Bytes(), err
}

// Result combines the verification with the limits. A run that stopped early has no verdict, unless its verification failed.
func (b Benchmark) Result() report.Result {
	results := []report.Result{b.verification()}
	for _, c := range b.Configurations {
		results = append(results, b.rtoResult(c))
	}
	if b.Limits.Slowdown > 0 {
		results = append(results, b.slowdownResult())
	}
	return report.WorstResult(results...)
}

// outcome returns the outcome of comparing the restored members with the backups.
func (b Benchmark) outcome() verdict.Outcome {
	switch b.verification() {
	case report.Passed:
		return verdict.Intact
	case report.Failed:
		return verdict.Damaged
	}
	return verdict.Inconclusive
}

func (b Benchmark) verification() report.Result {
	return report.WorstResult(mapSlice(b.Configurations, func(c Configuration) report.Result { return orNoVerdict(c.Verification) })...)
}

func (b Benchmark) slowdownResult() report.Result {
	return report.WorstResult(mapSlice(b.Comparisons, func(c Comparison) report.Result { return orNoVerdict(c.Result) })...)
}

// rtoResult reports whether a configuration was measured completely and, if there is an RTO, whether its median meets it.
func (b Benchmark) rtoResult(c Configuration) report.Result {
	switch {
	case b.Failure != "" || len(c.Samples) == 0:
		return report.NoVerdict
	case b.Limits.RTO > 0 && c.Median > b.Limits.RTO:
		return report.Failed
	}
	return report.Passed
}

func orNoVerdict(r report.Result) report.Result {
	if r != report.Passed && r != report.Failed {
		return report.NoVerdict
	}
	return r
}

// measured returns the configurations that have samples.
func (b Benchmark) measured() []Configuration {
	return slices.DeleteFunc(slices.Clone(b.Configurations), func(c Configuration) bool { return len(c.Samples) == 0 })
}

// FinishedAt returns the time at which the benchmark ended.
func (b Benchmark) FinishedAt() time.Time { return b.Execution.StartedAt.Add(b.Elapsed) }

// HasSamples reports whether any restore was timed.
func (b Benchmark) HasSamples() bool { return len(b.measured()) > 0 }

// slowest returns the configuration with the highest median. There must be samples.
func (b Benchmark) slowest() Configuration {
	return slices.MaxFunc(b.measured(), func(x, y Configuration) int { return int(x.Median - y.Median) })
}

// phase returns the median duration of the named phase.
func (c Configuration) phase(name string) time.Duration {
	if i := slices.IndexFunc(c.Phases, func(p Phase) bool { return p.Name == name }); i >= 0 {
		return c.Phases[i].Median
	}
	return 0
}

// launch returns the median time to start the members' processes or containers.
func (c Configuration) launch() time.Duration {
	if len(c.Launches) == 0 {
		return c.phase(report.PartStart)
	}
	return slices.Sorted(slices.Values(c.Launches))[len(c.Launches)/2]
}

// share returns a phase's fraction of the sum of the phases' medians.
func (c Configuration) share(phase Phase) float64 {
	var sum time.Duration
	for _, p := range c.Phases {
		sum += p.Median
	}
	return float64(phase.Median) / float64(max(sum, 1))
}

// spread returns the shortest and the longest sample. There must be samples.
func (c Configuration) spread() Range[time.Duration] {
	totals := mapSlice(c.Samples, func(r report.RTO) time.Duration { return r.Total })
	return Range[time.Duration]{Low: slices.Min(totals), High: slices.Max(totals)}
}
