package drill

import (
	"io"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// In this timeline, fetching the backup takes 60 s, preparing etcd 30 s, and the other steps up to the first write 10 s. Reading a file
// counts toward the recovery time. Saving a snapshot of a running cluster and preparing etcd do not.
func TestRecoveryTimeExcludesSaveAndPreparation(t *testing.T) {
	for name, c := range map[string]struct {
		backup UserBackup
		want   time.Duration
	}{
		"a file":                          {UserBackup{File: "backup.db"}, 70 * time.Second},
		"a snapshot of a running cluster": {UserBackup{Living: &fetch.Living{}}, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			d := &Drill{spec: Spec{UserBackup: &c.backup}, workspace: &workspace{events: &artifacts.Events{Out: io.Discard}}}
			at := time.Now()
			for _, e := range []struct {
				name    EventName
				seconds int // since the previous event
			}{
				{EventSaving, 0}, {EventFetched, 60}, {EventChecked, 1}, {EventPlanned, 30}, {EventRestored, 3}, {EventStarted, 1},
				{EventElected, 2}, {EventRead, 1}, {EventWritten, 2}, {EventAgreed, 1},
			} {
				at = at.Add(time.Duration(e.seconds) * time.Second)
				if err := d.events.EmitAt(at, e.name, ""); err != nil {
					t.Fatal(err)
				}
			}
			check := &backupCheck{runState: runState{drill: d}, fetchStarted: true}
			out := check.report(nil)
			if out.RTO.Total != c.want || out.RTO.Gap != 0 || !out.RTO.Complete {
				t.Errorf("got %+v, want %s without a gap", out.RTO, c.want)
			}
		})
	}
}
