package intake

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestSeriesThatHasStopped(t *testing.T) {
	const day = 24
	for name, c := range map[string]struct {
		hoursAgo    []int
		isUnnamed   bool // each file is a job of its own
		hasAgeLimit bool
		isStopped   bool
	}{
		"a week of daily backups":        {hoursAgo: []int{20, 20 + day, 20 + 2*day, 20 + 3*day, 20 + 4*day, 20 + 5*day, 20 + 6*day}},
		"a weekly series":                {hoursAgo: []int{6 * day, 13 * day, 20 * day}},
		"a weekday job on Monday":        {hoursAgo: []int{71, 71 + day, 71 + 2*day}},
		"an hourly job, late by a day":   {hoursAgo: []int{30, 31, 32}},
		"two old backups":                {hoursAgo: []int{90 * day, 91 * day}},
		"one old backup of each member":  {hoursAgo: []int{90 * day, 90 * day, 90 * day}, isUnnamed: true},
		"the user's own limit":           {hoursAgo: []int{90 * day, 91 * day, 92 * day}, hasAgeLimit: true},
		"a dead daily job":               {hoursAgo: []int{73, 73 + day, 73 + 2*day}, isStopped: true},
		"a dead hourly job":              {hoursAgo: []int{73, 74, 75}, isStopped: true},
		"twice on weekdays, on Monday":   {hoursAgo: []int{59, 67, 83, 91, 107, 115}},
		"Monday to Wednesday":            {hoursAgo: []int{4 * day, 5 * day, 6 * day, 11 * day, 12 * day}},
		"monthly copies":                 {hoursAgo: []int{day, 2 * day, 3 * day, 30 * day, 60 * day}},
		"a monthly job":                  {hoursAgo: []int{29 * day, 60 * day, 90 * day}},
		"a dead job with monthly copies": {hoursAgo: []int{60 * day, 61 * day, 62 * day, 90 * day, 120 * day}, isStopped: true},
		"a dead weekly job":              {hoursAgo: []int{22 * day, 29 * day, 36 * day}, isStopped: true},
		"a dead job that rotates names":  {hoursAgo: []int{90 * day, 91 * day, 92 * day}, isUnnamed: true, isStopped: true},
	} {
		var backups []*Backup
		for i, hours := range c.hoursAgo {
			backups = append(backups, &Backup{Saved: monday().Add(-time.Duration(hours) * time.Hour)})
			if c.isUnnamed {
				backups[i].job = fmt.Sprint(i)
			}
		}
		concerns := Received{choices: []Choice{{Newest: backups[0], eligible: backups}}}.Concerns(monday(), c.hasAgeLimit)
		if slices.ContainsFunc(concerns, func(c report.Concern) bool { return c.Kind == report.SeriesStopped }) != c.isStopped {
			t.Errorf("%s: got %v, want stopped: %t", name, concerns, c.isStopped)
		}
	}
}
