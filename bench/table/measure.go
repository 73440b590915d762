package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// sampleInterval is the time between two samples of memory and disk use.
const sampleInterval = 100 * time.Millisecond

// measurement is the result of one check that passed.
type measurement struct {
	elapsed  time.Duration
	rto      report.RTO
	keys     int64
	peak     usage
	runBytes int64 // size of the run directory afterwards
}

// usage is an amount of memory and disk space, in bytes. Memory is anonymous resident memory, which excludes the mapped database files that
// the kernel can evict at any time.
type usage struct {
	ownMemory  int64 // of etcd-drill and its workers
	etcdMemory int64 // of all etcd and etcdutl processes
	disk       int64
}

// measure checks the row's backup once, with a run directory under parent.
func measure(ctx context.Context, binary, parent string, r row) (m measurement, err error) {
	dir, err := os.MkdirTemp(parent, "etcd-drill-table-")
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	out := filepath.Join(dir, "run")
	cmd := exec.CommandContext(ctx, binary, "check", r.backup, "--members="+strconv.Itoa(r.members), "--runtime=process", "--out="+out,
		"--write-out=json", "--quiet")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets the check stop its members
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	unix.Sync() // so that the check does not wait for earlier writes
	if m.elapsed, m.peak, err = runAndSample(cmd, dir); err != nil {
		return m, fmt.Errorf("run %s: %w\n%s%s", cmd, err, &stderr, &stdout) // the result has the reason
	}
	var summary report.Summary
	if err := json.Unmarshal(stdout.Bytes(), &summary); err != nil {
		return m, fmt.Errorf("read the output of %s: %w", cmd, err)
	}
	result := summary.Drills[0] // exit code 0 means that the check passed
	m.rto = result.RTO
	m.keys = result.Backup.Keys
	m.runBytes = artifacts.Size(out)
	return m, nil
}

// runAndSample runs the command and returns its duration and peak usage. Disk use is the decrease in the free space of dir's file system,
// which includes temporary files that have no name.
func runAndSample(cmd *exec.Cmd, dir string) (elapsed time.Duration, peak usage, err error) {
	freeBefore, err := freeBytes(dir)
	if err != nil {
		return 0, peak, err
	}
	start := time.Now()
	if err := cmd.Start(); err != nil {
		return 0, peak, err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	var sampleErr error
	for {
		select {
		case err := <-exited:
			return time.Since(start), peak, errors.Join(err, sampleErr)
		case <-ticker.C:
		}
		now := memoryOf(strconv.Itoa(cmd.Process.Pid))
		peak.ownMemory = max(peak.ownMemory, now.ownMemory)
		peak.etcdMemory = max(peak.etcdMemory, now.etcdMemory)
		free, err := freeBytes(dir)
		if err != nil {
			sampleErr = err
			continue
		}
		peak.disk = max(peak.disk, freeBefore-free)
	}
}

func freeBytes(dir string) (int64, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, fmt.Errorf("measure free space of %s: %w", dir, err)
	}
	return int64(stat.Bavail) * int64(stat.Bsize), nil //nolint:unconvert // the field types vary by platform
}

// memoryOf returns the memory use of a process and its descendants.
func memoryOf(pid string) (total usage) {
	dir := filepath.Join("/proc", pid)
	commandLine := readProc(filepath.Join(dir, "cmdline"))
	program, _, _ := strings.Cut(commandLine, "\x00")
	if name := filepath.Base(program); name == "etcd" || name == "etcdutl" {
		total.etcdMemory = anonymousBytes(readProc(filepath.Join(dir, "status")))
	} else {
		total.ownMemory = anonymousBytes(readProc(filepath.Join(dir, "status")))
	}
	lists, _ := filepath.Glob(filepath.Join(dir, "task", "*", "children")) // the pattern is valid
	for _, list := range lists {
		for child := range strings.FieldsSeq(readProc(list)) {
			if readProc(filepath.Join("/proc", child, "cmdline")) == commandLine {
				continue // it has not called exec yet, so it still shares its parent's memory
			}
			used := memoryOf(child)
			total.ownMemory += used.ownMemory
			total.etcdMemory += used.etcdMemory
		}
	}
	return total
}

// readProc returns the content of a file under /proc, or "" if its process has exited.
func readProc(path string) string {
	text, _ := os.ReadFile(path) // describeMachine has verified that these files are supported
	return string(text)
}

// anonymousBytes returns the RssAnon field of /proc/PID/status. A process that has exited has none.
func anonymousBytes(status string) int64 {
	_, field, _ := strings.Cut(status, "RssAnon:")
	var kibibytes int64
	if _, err := fmt.Sscanf(field, "%d kB", &kibibytes); err != nil {
		return 0
	}
	return kibibytes << 10
}
