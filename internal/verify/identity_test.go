package verify

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestDefaultTokenFailsOnlyIfItWouldRepeatTheID(t *testing.T) {
	for _, wouldRepeat := range []bool{false, true} {
		w := backupOnly(newWorld(seeded(3), ordinary))
		w.ev.Runbook = &evidence.ExternalRecovery{Program: "restore.sh", DefaultToken: 3}
		w.ev.Identity.WouldRepeat = wouldRepeat
		v := judged(t, w)
		_, fails := failureOf(v, verdict.StaleID)
		hasNote := slices.ContainsFunc(v.Notes, func(note string) bool { return strings.Contains(note, "--initial-cluster-token") })
		if fails != wouldRepeat || hasNote == wouldRepeat {
			t.Errorf("would repeat: %t; got the findings %+v and the notes %q", wouldRepeat, v.Findings, v.Notes)
		}
	}
}

func TestRunbooksLostUsersAndLeasesKeepTheirKindsInStoredRuns(t *testing.T) {
	for format, want := range map[int][]verdict.Kind{11: {verdict.Missing}, 12: {verdict.LostLeases, verdict.LostUsers}} {
		s := newStateFixture()
		s.ev.Format = format
		s.ev.Runbook = &evidence.ExternalRecovery{}
		s.shown[0].Auth.Users = s.shown[0].Auth.Users[1:]
		s.held[0] = s.held[0][:1]
		var got []verdict.Kind
		for _, f := range s.verdict(t).Findings {
			got = append(got, f.Kind)
		}
		if got = slices.Compact(slices.Sorted(slices.Values(got))); !slices.Equal(got, want) {
			t.Errorf("format %d: got %q, want %q", format, got, want)
		}
	}
}
