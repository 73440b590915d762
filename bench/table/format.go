package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/shirou/gopsutil/v4/cpu"
	"github.com/shirou/gopsutil/v4/mem"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// describeMachine returns a sentence about the hardware. It fails if the machine cannot be measured.
func describeMachine() (string, error) {
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		return "", fmt.Errorf("cannot list child processes: %w. Use Linux with CONFIG_PROC_CHILDREN", err)
	}
	processors, err := cpu.Info()
	if err != nil {
		return "", fmt.Errorf("read CPU model: %w", err)
	}
	if len(processors) == 0 {
		return "", errors.New("read CPU model: no CPUs reported")
	}
	memory, err := mem.VirtualMemory()
	if err != nil {
		return "", fmt.Errorf("read memory size: %w", err)
	}
	return fmt.Sprintf("Measured on %s/%s with %d CPUs (%s) and %s of memory.",
		runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), processors[0].ModelName, humanize.IBytes(memory.Total)), nil
}

// formatTables returns the table of restore times and the table of the check's cost. Each row shows its run with the median duration, so
// that the phases add up. Rows without runs are left out.
func formatTables(rows []row) string {
	var restore strings.Builder
	restore.WriteString(header("Backup", "Members", "Check the backup", "Restore", "Start and elect", "First read and write", "Total (RTO)"))
	cost := header("Backup", "Keys", "Members", "Duration", "etcd-drill memory", "etcd memory", "Peak disk", "Run directory", "Runs")
	for _, r := range rows {
		if len(r.runs) == 0 {
			continue
		}
		sorted := slices.SortedFunc(slices.Values(r.runs), func(a, b measurement) int { return int(a.elapsed - b.elapsed) })
		m := sorted[len(sorted)/2]
		size := formatSize(r.sizeBytes)
		members := strconv.Itoa(r.members)
		restore.WriteString(line(size, members,
			seconds(sumOf(m.rto, report.PartFetch, report.PartCheck)),
			seconds(sumOf(m.rto, report.PartRestore)),
			seconds(sumOf(m.rto, report.PartStart, report.PartElect)),
			seconds(sumOf(m.rto, report.PartFirstRead, report.PartFirstWrite)),
			seconds(m.rto.Total)))
		cost += line(size, humanize.Comma(m.keys), members, seconds(m.elapsed), megabytes(m.peak.ownMemory), megabytes(m.peak.etcdMemory),
			megabytes(m.peak.disk), megabytes(m.runBytes), strconv.Itoa(len(r.runs)))
	}
	return "Restore time by phase:\n\n" + restore.String() + "\nCost of `etcd-drill check`:\n\n" + cost
}

// sumOf returns the total duration of the named parts.
func sumOf(rto report.RTO, names ...string) (sum time.Duration) {
	for _, part := range rto.Parts {
		if slices.Contains(names, part.Name) {
			sum += part.Duration
		}
	}
	return sum
}

func header(titles ...string) string {
	return line(titles...) + strings.Repeat("|--:", len(titles)) + "|\n"
}
func line(cells ...string) string    { return "| " + strings.Join(cells, " | ") + " |\n" }
func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
func megabytes(bytes int64) string   { return humanize.Comma((bytes+500_000)/1_000_000) + " MB" }
func formatSize(bytes int64) string {
	return strings.Replace(humanize.IBytes(uint64(bytes)), ".0 ", " ", 1)
}
