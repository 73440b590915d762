//go:build integration

package intake

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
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
