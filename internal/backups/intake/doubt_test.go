package intake

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestRestoreChoosesOnlyWithoutDoubt(t *testing.T) {
	ctx := recoverytest.Context(t)
	h := historyOf(t, ctx)
	const first, second, unverified = "etcd-2026-12-14.db", "etcd-2026-12-15.db", "etcd-2026-12-15-unverified.db"
	for name, c := range map[string]struct {
		older, newer []byte
		newerName    string
		want         error
		isRewound    bool
	}{
		"a later backup":               {older: h.day[0], newer: h.day[1]},
		"a compressed later backup":    {older: gzipped(t, h.day[0]), newer: gzipped(t, h.day[1])},
		"a backup after a restore":     {older: h.day[0], newer: h.restoredAhead},
		"a rejected snapshot":          {older: h.day[0], newer: h.day[1], newerName: unverified, want: ErrInDoubt},
		"a corrupt backup":             {older: h.day[0], newer: flipped(h.day[1], len(h.day[1])-1), want: recovery.ErrBadHash},
		"an empty cluster":             {older: h.day[0], newer: h.wiped, want: ErrInDoubt, isRewound: true},
		"a rollback":                   {older: h.day[1], newer: h.restoredOldToken, want: ErrInDoubt, isRewound: true},
		"a rollback with a new token":  {older: h.day[1], newer: h.restoredNewToken, want: ErrInDoubt},
		"a new history that is ahead":  {older: h.day[0], newer: h.twin, want: ErrInDoubt},
		"the same, compressed":         {older: gzipped(t, h.day[0]), newer: gzipped(t, h.twin), want: ErrInDoubt},
		"a different cluster is ahead": {older: h.unrelated, newer: h.day[1], want: ErrInDoubt},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			worker := offlinetest.Worker(t)
			if c.newerName == "" {
				c.newerName = second
			}
			putFiles(t, dir, []packedFile{{first, c.older, "", monday()}, {c.newerName, c.newer, "", monday().AddDate(0, 0, 1)}})
			choose := func(path string) (Received, error) {
				received, err := Receive(ctx, Offer{Path: path, Dir: t.TempDir(), Worker: worker, Command: "restore"})
				recoverytest.Check(t, err)
				source, err := received.Check(ctx, worker)
				if err != nil {
					return received, received.WithAlternatives(err)
				}
				return received, received.CheckChoice(ctx, worker, source)
			}
			received, err := choose(dir)
			if !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if concerns := received.Concerns(monday(), false); (len(concerns) > 0) != c.isRewound {
				t.Errorf("got concerns %v, want one: %t", concerns, c.isRewound)
			}
			if err == nil {
				return
			}
			command := "`etcd-drill restore " + filepath.Join(dir, first) + "`"
			if !strings.Contains(fmt.Sprint(problem.Of(err).Next), command) || !strings.Contains(err.Error(), "  "+filepath.Join(dir, c.newerName)) {
				t.Errorf("got %v, want both candidates and %s", err, command)
			}
			if _, err := choose(filepath.Join(dir, c.newerName)); errors.Is(err, ErrInDoubt) {
				t.Errorf("a backup that the user has named: got %v", err)
			}
		})
	}
}

func TestSeriesThatHasStopped(t *testing.T) {
	const day = 24
	for name, c := range map[string]struct {
		hoursAgo    []int
		isUnnamed   bool // each file is a job of its own
		hasAgeLimit bool
		isStopped   bool
	}{
		"a week of daily backups":       {hoursAgo: []int{20, 20 + day, 20 + 2*day, 20 + 3*day, 20 + 4*day, 20 + 5*day, 20 + 6*day}},
		"a weekly series":               {hoursAgo: []int{6 * day, 13 * day, 20 * day}},
		"a weekday job on Monday":       {hoursAgo: []int{71, 71 + day, 71 + 2*day}},
		"an hourly job, late by a day":  {hoursAgo: []int{30, 31, 32}},
		"two old backups":               {hoursAgo: []int{90 * day, 91 * day}},
		"one old backup of each member": {hoursAgo: []int{90 * day, 90 * day, 90 * day}, isUnnamed: true},
		"the user's own limit":          {hoursAgo: []int{90 * day, 91 * day, 92 * day}, hasAgeLimit: true},
		"a dead daily job":              {hoursAgo: []int{73, 73 + day, 73 + 2*day}, isStopped: true},
		"a dead hourly job":             {hoursAgo: []int{49, 50, 51}, isStopped: true},
		"a dead weekly job":             {hoursAgo: []int{22 * day, 29 * day, 36 * day}, isStopped: true},
		"a dead job that rotates names": {hoursAgo: []int{90 * day, 91 * day, 92 * day}, isUnnamed: true, isStopped: true},
	} {
		var backups []*Backup
		for i, hours := range c.hoursAgo {
			backups = append(backups, &Backup{Saved: monday().Add(-time.Duration(hours) * time.Hour)})
			if c.isUnnamed {
				backups[i].job = fmt.Sprint(i)
			}
		}
		concerns := Received{selections: []selection{{chosen: backups[0], backups: backups}}}.Concerns(monday(), c.hasAgeLimit)
		if slices.ContainsFunc(concerns, func(c report.Concern) bool { return c.Kind == report.SeriesStopped }) != c.isStopped {
			t.Errorf("%s: got %v, want stopped: %t", name, concerns, c.isStopped)
		}
	}
}
