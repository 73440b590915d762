package artifacts

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// benchmark returns the path of a benchmark's samples and result. It is not named report.json, which has a different schema.
func (f Folder) benchmark() string { return filepath.Join(string(f), "bench.json") }

// IsBenchmark reports whether the directory holds the result of a benchmark.
func (f Folder) IsBenchmark() bool { return exists(f.benchmark()) }

// WriteBenchmark writes a benchmark as JSON, HTML and JUnit XML.
func (f Folder) WriteBenchmark(b report.Benchmark) error {
	return errors.Join(
		writeAtomically(f.benchmark(), func(w io.Writer) error { return report.WriteJSON(w, b) }),
		writeAtomically(f.junit(), func(w io.Writer) error { return report.WriteBenchmarkJUnit(w, b) }),
		f.RenderBenchmark(b, ""),
	)
}

// RenderBenchmark writes a benchmark's HTML report to the file or, if file is empty, to the run directory.
func (f Folder) RenderBenchmark(b report.Benchmark, file string) error {
	if file == "" {
		file = f.htmlReport()
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return writeAtomically(file, func(w io.Writer) error { return report.WriteBenchmarkHTML(w, b) })
}

// ReadBenchmark reads a stored benchmark, and checks that it can be analyzed.
func (f Folder) ReadBenchmark() (report.Benchmark, error) {
	var b report.Benchmark
	if err := ReadJSON(f.benchmark(), &b); err != nil {
		return b, err
	}
	if b.SchemaVersion != report.SchemaVersion {
		return b, fmt.Errorf("read %s: %w %d", f.benchmark(), report.ErrSchema, b.SchemaVersion)
	}
	if len(b.Builds) == 0 || len(b.Configurations) == 0 || len(b.Configurations)%len(b.Builds) != 0 {
		return b, fmt.Errorf("read %s: builds or configurations are missing", f.benchmark())
	}
	for i, c := range b.Configurations {
		if c.Build != i%len(b.Builds) || slices.ContainsFunc(c.Samples, func(sample report.RTO) bool { return sample.Total <= 0 }) {
			return b, fmt.Errorf("read %s: configuration %q has an invalid build or sample", f.benchmark(), c.Name)
		}
	}
	b.Folder = string(f)
	return b, nil
}

// isOldBenchmark reports whether the directory holds the reports of the benchmark with the given ID, which finished before the given time.
func (f Folder) isOldBenchmark(runID string, before time.Time) bool {
	b, err := f.ReadBenchmark()
	isPruned := !exists(f.htmlReport()) && !exists(f.junit())
	isThatRun := err == nil && b.RunID == runID
	return isThatRun && !isPruned && b.FinishedAt().Before(before)
}
