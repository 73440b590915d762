package intake

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func TestComparisonLimit(t *testing.T) {
	for name, c := range map[string]struct {
		corrupt, usable int // the number of jobs besides the newest one
		wantCompared    int
		wantWarning     bool
	}{
		"at the limit":              {usable: maxCompared, wantCompared: maxCompared},
		"above the limit":           {usable: maxCompared + 2, wantCompared: maxCompared, wantWarning: true},
		"skipped jobs do not count": {corrupt: maxCompared + 2, usable: 2, wantCompared: 2},
	} {
		t.Run(name, func(t *testing.T) {
			var backups []*Backup
			for i := range 1 + c.corrupt + c.usable {
				job := fmt.Sprintf("%c.db", 'a'+i)
				backup := &Backup{Name: job, job: job, kind: kindDatabase, Saved: monday(), Source: recovery.Source{RestorePoint: int64(100 - i)}}
				if i > 0 {
					backup.Saved = monday().Add(-time.Hour - time.Duration(i)*time.Minute)
				}
				if i > 0 && i <= c.corrupt {
					backup.Problem = "it is truncated"
				}
				backups = append(backups, backup)
			}
			pairs := map[[2]*Backup]bool{}
			choice, err := findNewest(backups, func(a, b *Backup) (offline.Relation, error) {
				pairs[[2]*Backup{a, b}] = true
				return offline.Relation{}, nil
			})
			compared := len(pairs)
			warned := strings.Contains(strings.Join(choice.Warnings, "\n"), "not compared")
			if err != nil || compared != c.wantCompared || warned != c.wantWarning {
				t.Errorf("got %d comparisons, the warnings %q and the error %v; want %+v", compared, choice.Warnings, err, c)
			}
		})
	}
}
