package main

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// benchResults prints measurements in Go benchmark format and collects them for the chart.
type benchResults struct {
	out   io.Writer
	times map[string]map[byteSize][]time.Duration // by name and size
}

// newBenchResults prints the benchmark header to out.
func newBenchResults(out io.Writer) (*benchResults, error) {
	processors, err := cpu.Info()
	if err != nil {
		return nil, fmt.Errorf("read CPU model: %w", err)
	}
	if len(processors) == 0 {
		return nil, errors.New("read CPU model: no CPUs reported")
	}
	_, err = fmt.Fprintf(out, "goos: %s\ngoarch: %s\ncpu: %s\n", runtime.GOOS, runtime.GOARCH, processors[0].ModelName)
	return &benchResults{out: out, times: map[string]map[byteSize][]time.Duration{}}, err
}

// add prints the time to the first acknowledged write as ns/op, and the time of each phase as PHASE-ns.
func (r *benchResults) add(size byteSize, name string, rto report.RTO) error {
	if r.times[name] == nil {
		r.times[name] = map[byteSize][]time.Duration{}
	}
	r.times[name][size] = append(r.times[name][size], rto.Total)
	line := fmt.Sprintf("BenchmarkRestore/size=%s/%s 1 %d ns/op", &size, name, rto.Total)
	for _, part := range rto.Parts {
		line += fmt.Sprintf(" %d %s-ns", part.Duration, strings.ReplaceAll(part.Name, " ", "-"))
	}
	_, err := fmt.Fprintln(r.out, line)
	return err
}
