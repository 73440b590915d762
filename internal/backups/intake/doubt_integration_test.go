//go:build integration

package intake

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

//nolint:funlen // a single table
func TestRestoreChoosesOnlyWithoutDoubt(t *testing.T) {
	ctx := recoverytest.Context(t)
	h := historyOf(t, ctx)
	const none = -1
	corrupt := func(data []byte) []byte { return flipped(data, len(data)-1) }
	for name, c := range map[string]struct {
		series       [][]byte // oldest first
		isUnverified bool     // applies to the newest
		want         error
		suggested    int
		concern      report.ConcernKind
		abandoned    int // the position of a backup that a warning must name, unless it is 0
	}{
		"a later backup":               {series: [][]byte{h.day[0], h.day[1]}},
		"a compressed later backup":    {series: [][]byte{gzipped(t, h.day[0]), gzipped(t, h.day[1])}},
		"the first keys":               {series: [][]byte{h.wiped, h.day[0]}},
		"a restore with the old token": {series: [][]byte{h.day[0], h.day[1], h.restoredOldToken}, abandoned: 1},
		"a restore with a new token":   {series: [][]byte{h.day[0], h.day[1], h.restoredNewToken}, abandoned: 1},
		"long after a restore":         {series: [][]byte{h.day[0], h.day[1], h.restoredNewToken, h.restoredAhead}, abandoned: 1},
		"a restore after a loss":       {series: [][]byte{h.day[0], h.wiped, h.twin, h.restoredNewToken}},
		"a rejected snapshot":          {series: [][]byte{h.day[0], h.day[1]}, isUnverified: true, want: ErrInDoubt},
		"a corrupt backup":             {series: [][]byte{h.day[0], corrupt(h.day[1])}, want: recovery.ErrBadHash},
		"two corrupt backups":          {series: [][]byte{h.day[0], corrupt(h.day[1]), corrupt(h.day[2])}, want: recovery.ErrBadHash},
		"corrupt after an empty one":   {series: [][]byte{h.day[0], h.wiped, corrupt(h.twin)}, want: recovery.ErrBadHash},
		"an empty cluster":             {series: [][]byte{h.day[0], h.wiped}, want: ErrInDoubt, concern: report.Rewound},
		"still empty":                  {series: [][]byte{h.day[0], h.wiped, h.wiped}, want: ErrInDoubt, concern: report.Rewound},
		"an earlier state":             {series: [][]byte{h.day[1], h.day[0]}, want: ErrInDoubt, concern: report.Rewound},
		"a new history that is ahead":  {series: [][]byte{h.day[0], h.twin}, want: ErrInDoubt, suggested: none, concern: report.InDoubt},
		"a different cluster is ahead": {series: [][]byte{h.unrelated, h.day[1]}, want: ErrInDoubt, suggested: none, concern: report.InDoubt},
		"the second backup of a new history": {
			series: [][]byte{gzipped(t, h.day[0]), h.twin, gzipped(t, h.twin)}, want: ErrInDoubt, suggested: none, concern: report.InDoubt,
		},
		"the second backup of a new history with few keys": {
			series: [][]byte{h.day[3], h.unrelated, h.unrelated}, want: ErrInDoubt, suggested: none, concern: report.InDoubt,
		},
		"a restore that lost most keys": {
			series: [][]byte{h.day[3], h.restoredOldToken}, want: ErrInDoubt, suggested: none, concern: report.Rewound,
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			dir := t.TempDir()
			worker := offlinetest.Worker(t)
			var files []packedFile
			for i, data := range c.series {
				files = append(files, packedFile{fmt.Sprintf("etcd-2026-12-%d.db", 14+i), data, "", monday().AddDate(0, 0, i)})
			}
			newest := &files[len(files)-1]
			if c.isUnverified {
				newest.name = strings.TrimSuffix(newest.name, ".db") + "-unverified.db"
			}
			putFiles(t, dir, files)
			choose := func(path string) (Received, error) {
				received, err := Receive(ctx, Offer{Path: path, Dir: t.TempDir(), Worker: worker, Command: "restore"})
				recoverytest.Check(t, err)
				source, err := received.Check(ctx, worker)
				if err != nil {
					return received, received.WithAlternatives(err)
				}
				return received, received.CheckChoice(source)
			}
			received, err := choose(dir)
			if !errors.Is(err, c.want) || received.Inside != newest.name {
				t.Fatalf("got %s and %v, want the newest backup and %v", received.Inside, err, c.want)
			}
			var concern report.ConcernKind
			for _, found := range received.Concerns(monday(), false) {
				concern += found.Kind
			}
			g.Expect(concern).To(gomega.Equal(c.concern))
			if c.abandoned > 0 {
				namesOnlyThatOne := gomega.And(gomega.ContainSubstring(files[c.abandoned].name), gomega.Not(gomega.ContainSubstring(files[0].name)))
				g.Expect(received.notes).To(gomega.ConsistOf(namesOnlyThatOne))
			}
			if err == nil {
				return
			}
			g.Expect(err.Error()).To(gomega.ContainSubstring("  " + filepath.Join(dir, newest.name)))
			if c.suggested == none {
				g.Expect(problem.Of(err).Next).NotTo(gomega.ContainSubstring("etcd-drill restore"))
			} else {
				command := "`etcd-drill restore " + filepath.Join(dir, files[c.suggested].name) + "`"
				g.Expect(problem.Of(err).Next).To(gomega.ContainSubstring(command))
			}
			_, err = choose(filepath.Join(dir, newest.name))
			g.Expect(errors.Is(err, ErrInDoubt)).To(gomega.BeFalse(), "a backup that the user has named")
		})
	}
}

func TestCorruptSeriesOfAnotherMember(t *testing.T) {
	data := recoverytest.ReadAll(t, "../../../recovery/testdata/k3s-snapshot")
	for corrupt, want := range map[string]int{"b-2025-12-19.db": 0, "b-2025-12-20.db": 1} {
		dir := t.TempDir()
		for _, name := range []string{"a-2025-12-19.db", "a-2025-12-20.db", "b-2025-12-19.db", "b-2025-12-20.db"} {
			file := fileAt(name, data, december(26, 12))
			if name == corrupt {
				file.data = data[:10_000]
			}
			putFiles(t, dir, []packedFile{file})
		}
		received, err := Receive(t.Context(), Offer{Path: dir, Dir: t.TempDir(), Worker: offlinetest.Worker(t)})
		gomega.NewWithT(t).Expect(received.CorruptSeries(), err).To(gomega.HaveLen(want), corrupt)
	}
}
