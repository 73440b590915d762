package restore

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestMissingWAL(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(s *situation)
		want    error
		warns   bool
	}{
		"no --wal-dir":     {arrange: func(*situation) {}, want: ErrNoWAL},
		"--force":          {arrange: func(s *situation) { s.force = true }, want: ErrNoWAL},
		"--wal-dir":        {arrange: func(s *situation) { s.walSpecified = true }, warns: true},
		"a manifest":       {arrange: func(s *situation) { s.hasManifest = true }},
		"a blank database": {arrange: func(s *situation) { s.local.blank = true }},
	} {
		s := newSituation(t)
		s.local.DB = "member/snap/db"
		test.arrange(&s)
		if err := s.refusal(); !errors.Is(err, test.want) || slices.Contains(kinds(s.notices()), noticeNoWAL) != test.warns {
			t.Errorf("%s: got %v and %v, want %v and warning %t", name, err, kinds(s.notices()), test.want, test.warns)
		}
	}
}

func TestOtherPlanOnOtherMembers(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(s *situation, m *sighting)
		want    error
	}{
		"another plan":         {arrange: func(_ *situation, m *sighting) { m.Revision = 4000 }, want: ErrOtherPlan},
		"the same plan":        {arrange: func(s *situation, m *sighting) { m.Cluster = s.members.clusterID(s.plan) }},
		"a wiped member":       {arrange: func(_ *situation, m *sighting) { m.Revision = 1 }},
		"the backup's cluster": {arrange: func(s *situation, _ *sighting) { s.source.Members = s.database(0).Members }},
		"the replaced cluster": {arrange: func(s *situation, _ *sighting) { s.local.jobs[0].kept = s.database(0) }},
	} {
		s := newSituation(t)
		s.record(datadir.Restore, recovery.Source{})
		test.arrange(&s, s.see("b", otherCluster))
		if err := s.checkSamePlan(); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func TestEarlierPlanReplacesOnlyAnUnusedRestore(t *testing.T) {
	for writes, want := range map[int64]error{noQuorum: nil, 0: ErrStalePlan} {
		s := newSituation(t)
		s.record(datadir.Restore, recovery.Source{})
		s.local.live = s.database(writes)
		s.plan = newPlan(s.source, s.members, s.plan.revision-1000)
		if err := s.refusal(); !errors.Is(err, want) {
			t.Errorf("%d writes: got %v, want %v", writes, err, want)
		}
	}
}

func TestQuorumRefusalSuggestsThePlan(t *testing.T) {
	for _, isBackupCluster := range []bool{false, true} {
		s := newSituation(t)
		s.createsPlan = true
		s.see("b", oldCluster).Quorum = true
		if isBackupCluster {
			s.source.Members = s.database(0).Members
		}
		before, after, _ := strings.Cut(s.refusal().Error(), replaceAdvice(s.self))
		if strings.Contains(before, "--plan") == isBackupCluster || strings.Contains(after, "--plan") != isBackupCluster {
			t.Errorf("isBackupCluster = %t: got %v, want --plan after the replace advice if true, before it if false",
				isBackupCluster, s.refusal())
		}
	}
}

func TestDataRestoredFromTheBackupSharesItsHistory(t *testing.T) {
	s := newSituation(t)
	s.record(datadir.Restore, recovery.Source{})
	s.local.live = s.database(5)
	if got := kinds(s.notices()); !slices.Equal(got, []noticeKind{noticeNewerData}) {
		t.Errorf("got %v, want only %v", got, noticeNewerData)
	}
}

func TestInterruptionReportsWhatChanged(t *testing.T) {
	messages := map[string]bool{"": true}
	for _, op := range []operation{{}, {confirmed: true}, {confirmed: true, exchanged: true}} {
		var log bytes.Buffer
		op.printer = printer{w: &log}
		op.showFailure(context.Canceled)
		if messages[log.String()] {
			t.Errorf("confirmed %t, exchanged %t: got %q, want a distinct message", op.confirmed, op.exchanged, &log)
		}
		messages[log.String()] = true
	}
}

func TestEarlierPlanReplacesARestoreThatWasOnlyStaged(t *testing.T) {
	s := newSituation(t)
	s.record(datadir.Restore, recovery.Source{})
	s.local.jobs[0].Phase = datadir.Staged
	s.plan = newPlan(s.source, s.members, s.plan.revision-1000)
	if err := s.refusal(); err != nil {
		t.Error(err)
	}
}
