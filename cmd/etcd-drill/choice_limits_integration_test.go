//go:build integration

package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backups/intake"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// compress replaces a file with its gzip archive, and keeps the name.
func compress(t *testing.T, path string) {
	t.Helper()
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	data, readErr := os.ReadFile(path)
	_, writeErr := writer.Write(data)
	NewWithT(t).Expect(errors.Join(readErr, writeErr, writer.Close(), os.WriteFile(path, packed.Bytes(), 0o600))).To(Succeed())
}

// writeSeries creates a directory of compressed daily backups, oldest first, and returns their paths.
func writeSeries(t *testing.T, series ...backup) (dir string, paths []string) {
	t.Helper()
	dir = t.TempDir()
	for i, b := range series {
		b.name = time.Now().UTC().AddDate(0, 0, i-len(series)).Format("etcd-20060102T150405Z.db")
		b.member = "a"
		b.write(t, dir)
		paths = append(paths, filepath.Join(dir, b.name))
		compress(t, paths[i])
	}
	return dir, paths
}

// judgeAsCheck returns the concerns and warnings that the check command reports about a directory.
func judgeAsCheck(t *testing.T, offer intake.Offer) (kinds []report.ConcernKind, warnings string) {
	t.Helper()
	offer.Dir = t.TempDir()
	offer.Worker = selfWorker()
	offer.Worker.Scratch = t.TempDir()
	received, err := intake.Receive(t.Context(), offer)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	source, err := received.Check(t.Context(), offer.Worker)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	for _, concern := range received.Concerns(time.Now(), true) {
		kinds = append(kinds, concern.Kind)
	}
	return kinds, strings.Join(source.Warnings, "\n")
}

func TestLossBeyondTheLimitOfCheck(t *testing.T) {
	t.Parallel()
	full := backup{values: "abcdefghi"}
	emptied := backup{values: "xy"}
	rewritten := backup{values: "         jklmnopqr", compacted: 10}
	dropped := backup{values: "a        jk", compacted: 10}
	rewound := []report.ConcernKind{report.Rewound}
	for name, c := range map[string]struct {
		series    []backup
		isRefused bool
		concerns  []report.ConcernKind
		warning   string
	}{
		"no loss":             {series: []backup{{values: "abcdefg"}, full, full, full}},
		"an emptied cluster":  {series: []backup{full, emptied, emptied, emptied}, isRefused: true, concerns: rewound},
		"an old drop":         {series: []backup{full, dropped, dropped, dropped}, isRefused: true, warning: "has dropped from 9"},
		"a drop after growth": {series: []backup{{values: "a"}, full, dropped, dropped}, isRefused: true},
		"nothing to compare":  {series: []backup{full, rewritten, rewritten, rewritten}, warning: "cannot be ruled out"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := NewWithT(t)
			dir, _ := writeSeries(t, c.series...)
			useUpTheLimit(t, dir)
			concerns, warnings := judgeAsCheck(t, intake.Offer{Path: dir})
			g.Expect(concerns).To(Equal(c.concerns))
			g.Expect(warnings).To(ContainSubstring(c.warning))
			g.Expect(warnings == "").To(Equal(c.warning == ""), warnings)

			want := exitPassed
			if c.isRefused {
				want = exitNoVerdict
			}
			commands := [][]string{{"runbook"}}
			if c.concerns != nil { // one case is enough to show that the others compare in the same way
				commands = append(commands, []string{"inspect"},
					[]string{"restore", "--dry-run", "--name", "a", "--data-dir", "data", "--manifest-dir", "none", "--unit", "none"})
			}
			for _, args := range commands {
				g.Expect(requireExit(t, userCommand(t, append(args, dir)...), want)).To(ContainSubstring("to skip this"))
			}
		})
	}
}

// useUpTheLimit adds newer archives without a backup, each of which counts as 1 MiB of the 256 MiB that check extracts.
func useUpTheLimit(t *testing.T, dir string) {
	t.Helper()
	var archive bytes.Buffer
	writer := zip.NewWriter(&archive)
	_, err := writer.Create("ca.crt")
	NewWithT(t).Expect(errors.Join(err, writer.Close())).To(Succeed())
	for i := range 256 {
		path := filepath.Join(dir, fmt.Sprintf("pki-%d.zip", time.Now().Unix()-int64(i)))
		NewWithT(t).Expect(os.WriteFile(path, archive.Bytes(), 0o600)).To(Succeed())
	}
}

func TestOnlyCorruptionRemovesAnEarlierBackup(t *testing.T) {
	t.Parallel()
	const limit = 256 << 10
	replace := func(content string) func(string) error {
		return func(path string) error { return os.WriteFile(path, []byte(content), 0o600) }
	}
	truncate := func(size int64) func(string) error { return func(path string) error { return os.Truncate(path, size) } }
	const encrypted = "age-encryption.org/v1\n"
	for name, c := range map[string]struct {
		change    func(path string) error
		isInDoubt bool
	}{
		"too large":              {isInDoubt: true},
		"encrypted":              {change: replace(encrypted), isInDoubt: true},
		"truncated":              {change: truncate(1000)},
		"truncated in its start": {change: truncate(20)},
		"an error message":       {change: replace("Error: context deadline exceeded\n")},
		"a dangling link":        {change: func(path string) error { return errors.Join(os.Remove(path), os.Symlink("gone", path)) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := NewWithT(t)
			dir, paths := writeSeries(t, backup{values: strings.Repeat("a", 5000)}, backup{values: "aa"})
			g.Expect(replace(encrypted)(paths[1] + ".age")).To(Succeed()) // a copy of a backup that can be read
			if c.change != nil {
				g.Expect(c.change(paths[0])).To(Succeed())
			}
			concerns, _ := judgeAsCheck(t, intake.Offer{Path: dir, MaxBytes: limit})
			inspect := userCommand(t, "inspect", dir, "--max-unpacked", "256KiB")
			if c.isInDoubt {
				g.Expect(concerns).To(ConsistOf(report.InDoubt))
				g.Expect(requireExit(t, inspect, exitNoVerdict)).NotTo(ContainSubstring("Restore every member"))
			} else {
				g.Expect(concerns).To(BeEmpty())
				requireExit(t, inspect, exitPassed)
			}
		})
	}
}

func TestEarlierBackupsAreExtractedOneAtATime(t *testing.T) {
	t.Parallel()
	b := backup{values: strings.Repeat("a", 10_000)} // more than 1 MiB, because smaller backups are read together
	dir, _ := writeSeries(t, b, b, b, b)
	offer := intake.Offer{Path: dir, Dir: t.TempDir(), Worker: selfWorker(), CompareAll: true}
	most := 0
	offer.Progress = func(int64) { most = max(most, len(extractedBackups(t, offer.Dir))) }
	_, err := intake.Receive(t.Context(), offer)
	NewWithT(t).Expect(most, err).To(Equal(2), "the newest backup and one more")
}

func TestWhichLossesCheckReportsAgain(t *testing.T) {
	t.Parallel()
	full := backup{values: "abcdefghi"}
	dropped := backup{values: "abcd     ", compacted: 10}
	emptied := backup{values: "xy"}
	overtaken := backup{values: "          stuvwxyz", compacted: 11}
	for name, c := range map[string]struct {
		series []backup
		passes bool
	}{
		"an old drop":                          {series: []backup{full, dropped, dropped}, passes: true},
		"a second drop":                        {series: []backup{full, dropped, {values: "a        ", compacted: 10}}},
		"emptied, with fewer keys":             {series: []backup{full, emptied, emptied}},
		"emptied, with the same first write":   {series: []backup{full, {values: "ax"}, {values: "axy"}}},
		"emptied, and compacted since":         {series: []backup{full, emptied, overtaken, overtaken}},
		"without keys, and compacted since":    {series: []backup{full, {}, overtaken, overtaken}},
		"an earlier state again":               {series: []backup{full, {values: "abcdefg"}, {values: "abcdefg"}}},
		"emptied, and restored":                {series: []backup{full, emptied, {values: "abcdefghij"}}, passes: true},
		"all keys rewritten, without any loss": {series: []backup{full, overtaken, overtaken}, passes: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, _ := writeSeries(t, c.series...)
			concerns, _ := judgeAsCheck(t, intake.Offer{Path: dir})
			NewWithT(t).Expect(len(concerns) == 0).To(Equal(c.passes), "%v", concerns)
		})
	}
}
