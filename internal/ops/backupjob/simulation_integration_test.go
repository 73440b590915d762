//go:build integration

package backupjob

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
)

func TestQuarterOfHourlyJobs(t *testing.T) {
	t.Log(simulate(t, 1, backupdir.Policy{Last: 3, Daily: 2}, 365/4*24))
}
