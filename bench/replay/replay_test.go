// Package replay_test measures the time and the memory of etcd-drill replay. Run it with "make bench-replay", which builds the binary.
package replay_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v4/process"
	"golang.org/x/sys/unix"
)

var (
	timeSize     = flag.String("size", "300MB", "size of the WAL with which the time is measured")
	memorySize   = flag.String("memory-size", "3GB", "size of the WAL with which the memory is measured")
	databaseSize = flag.String("database-size", "1GiB", "size of the corrupt database")
	valueSize    = flag.Int("value-size", 1024, "size of each value in bytes")
	binary       = flag.String("binary", "../../build/etcd-drill", "path to etcd-drill")
)

// BenchmarkReplayAgainstEtcd reports how many times as long a replay takes as its unavoidable steps: etcdutl restores the backup, etcd
// applies the same WAL when it starts, and etcdctl saves a snapshot. The goal is at most 1.5. It also compares --list and --before-revision
// with the full replay, where the goal is at most 2.
func BenchmarkReplayAgainstEtcd(b *testing.B) {
	m := newMember(b, *timeSize)
	steps := []*step{
		{run: func() { m.applyByHand(b) }},
		{run: func() { run(b, m.replay(b, "--save", m.output())) }},
		{run: func() { run(b, m.replay(b, "--list")) }},
		{run: func() { run(b, m.replay(b, "--save", m.output(), "--before-revision", fmt.Sprint(m.revision))) }},
	}
	order := slices.Clone(steps)
	for b.Loop() {
		for _, s := range order {
			m.reset(b)
			unix.Sync() // so that no step waits for another's writes
			start := time.Now()
			s.run()
			s.seconds += time.Since(start).Seconds()
		}
		slices.Reverse(order) // so that changes in the machine's speed affect all steps equally
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(steps[1].seconds/float64(b.N), "replay-s")
	b.ReportMetric(steps[1].seconds/steps[0].seconds, "times-unavoidable")
	b.ReportMetric(steps[2].seconds/steps[1].seconds, "list-times-replay")
	b.ReportMetric(steps[3].seconds/steps[1].seconds, "before-times-replay")
}

type step struct {
	run     func()
	seconds float64
}

// BenchmarkMemory reports the most anonymous memory that a replay's processes use together. The goal is less than 2 GB. It needs Linux.
func BenchmarkMemory(b *testing.B) {
	m := newMember(b, *memorySize)
	for b.Loop() {
		check(b, os.RemoveAll(m.output()))
		b.ReportMetric(peakMemory(b, m.replay(b, "--save", m.output()))/1e6, "save-MB")
		b.ReportMetric(peakMemory(b, m.replay(b, "--list"))/1e6, "list-MB")
	}
	b.ReportMetric(0, "ns/op")
}

// peakMemory runs a command, and samples the memory of its process tree ten times per second.
func peakMemory(b *testing.B, command *exec.Cmd) (peak float64) {
	var stderr bytes.Buffer
	command.Stderr = &stderr
	check(b, command.Start())
	tree := &process.Process{Pid: int32(command.Process.Pid)}
	peak = anonymousBytes(tree) // a small replay exits before the first tick
	exited := make(chan error)
	go func() { exited <- command.Wait() }()
	for tick := time.Tick(100 * time.Millisecond); ; {
		select {
		case err := <-exited:
			if err != nil {
				b.Fatalf("run %v: %v\n%s%v", command.Args, err, &stderr, command.Stdout)
			}
			if peak == 0 {
				b.Fatal("could not read the memory use")
			}
			return peak
		case <-tick:
			peak = max(peak, anonymousBytes(tree))
		}
	}
}

// anonymousBytes returns the resident memory of a process and its descendants that is not backed by a file.
func anonymousBytes(p *process.Process) float64 {
	var size, resident, shared float64
	statm, _ := os.ReadFile(filepath.Join("/proc", fmt.Sprint(p.Pid), "statm")) // the process may have exited
	_, _ = fmt.Sscan(string(statm), &size, &resident, &shared)
	total := (resident - shared) * float64(os.Getpagesize())
	children, _ := p.Children()
	for _, child := range children {
		total += anonymousBytes(child)
	}
	return total
}

func run(b *testing.B, command *exec.Cmd) {
	b.Helper()
	if output, err := command.CombinedOutput(); err != nil {
		b.Fatalf("run %v: %v\n%s", command.Args, err, output)
	}
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
