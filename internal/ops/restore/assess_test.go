package restore

import (
	"errors"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func kinds(notices []notice) (found []noticeKind) {
	for _, n := range notices {
		found = append(found, n.kind)
	}
	return found
}

// newSituation returns the situation of member a, in a cluster of a, b and c, when nothing is running and there is no local data.
func newSituation(t *testing.T) situation {
	t.Helper()
	members := parseMembers(t, "a=http://a:2380,b=http://b:2380,c=http://c:2380")
	return situation{source: testSource(), plan: newPlan(testSource(), members, 5000), members: members, self: members[0]}
}

// see adds a running member that serves clients but has no quorum. Its member list is the plan's.
func (s *situation) see(name string, l lineage) *sighting {
	m := sighting{lineage: l,
		Cluster:   identity.ClusterID(l + 1),
		PeerURL:   "http://" + name + ":2380",
		ClientURL: "http://" + name + ":2379"}
	for _, planned := range s.members {
		m.List = append(m.List, probe.Listed{ID: uint64(planned.id(s.plan)), Name: planned.Name, PeerURLs: planned.PeerURLs})
	}
	s.running.members = append(s.running.members, m)
	return &s.running.members[len(s.running.members)-1]
}

// noQuorum is the argument of situation.database for a cluster that never had quorum.
const noQuorum = -1

// database describes the data of the plan's cluster after the given number of writes, or noQuorum. Its Raft log has one entry per member
// from the restore, one from the first leader, and one per write. With noQuorum, it has only the entries from the restore.
func (s *situation) database(writes int64) recovery.Source {
	source := recovery.Source{RestorePoint: s.plan.revision + max(writes, 0), RaftIndex: uint64(int64(len(s.members)) + writes + 1)}
	for _, m := range s.members {
		source.Members = append(source.Members, ledger.MemberSeat{ID: m.id(s.plan), PeerURLs: m.PeerURLs})
	}
	return source
}

// record adds a finished job with the situation's plan.
func (s *situation) record(kind datadir.Kind, kept recovery.Source) {
	j := s.job()
	j.Kind = kind
	j.Phase = datadir.Finished
	j.kept = kept
	s.local.jobs = append(s.local.jobs, j)
}

func TestRefusals(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(s *situation)
		want    error
		forced  error // with --force
	}{
		"nothing is running":          {arrange: func(*situation) {}},
		"an old survivor":             {arrange: func(s *situation) { s.see("b", oldCluster) }},
		"an old quorum":               {arrange: func(s *situation) { s.see("b", oldCluster).Quorum = true }, want: ErrHasQuorum},
		"two partitioned old members": {arrange: func(s *situation) { s.see("b", oldCluster); s.see("c", oldCluster) }},
		"an old majority that cannot be queried": {
			arrange: func(s *situation) { s.see("b", oldCluster).ClientURL = ""; s.see("c", oldCluster).ClientURL = "" },
			want:    ErrQuorumUnknown,
		},
		"such a majority, and a member that is cut off from it": {
			arrange: func(s *situation) {
				s.see("a", oldCluster)
				s.see("b", oldCluster).ClientURL = ""
				s.see("c", oldCluster).ClientURL = ""
			},
			want: ErrQuorumUnknown,
		},
		"one of two old members that cannot be queried": {
			arrange: func(s *situation) { s.see("b", oldCluster); s.see("c", oldCluster).ClientURL = "" },
		},
		"an old outsider":      {arrange: func(s *situation) { s.see("d", oldCluster) }, want: ErrOutsider, forced: ErrOutsider},
		"another cluster":      {arrange: func(s *situation) { s.see("d", otherCluster).Quorum = true }},
		"the plan's cluster":   {arrange: func(s *situation) { s.see("b", planCluster).Revision = s.plan.revision + 9 }},
		"an unknown peer port": {arrange: func(s *situation) { s.running.unidentified = []probe.Unidentified{{Err: probe.ErrSilent}} }},
		"an unknown client port": {
			arrange: func(s *situation) {
				s.running.unidentified = []probe.Unidentified{{Err: probe.ErrSilent, Serving: true}}
			},
			want: ErrUnidentified,
		},
		"a member that has run": {
			arrange: func(s *situation) { s.see("b", planCluster).List[0].ClientURLs = []string{"http://a:2379"} },
			want:    ErrMemberLost,
			forced:  ErrMemberLost,
		},
		"a member that was removed": {
			arrange: func(s *situation) { s.see("b", planCluster).List[0].ID++ },
			want:    ErrMemberLost,
			forced:  ErrMemberLost,
		},
		"unrelated data and a typed confirmation": {arrange: func(s *situation) { s.local.live.RestorePoint = 101 }},
		"unrelated data and --yes": {
			arrange: func(s *situation) { s.local.live.RestorePoint = 101; s.unattended = true },
			want:    ErrUnrelatedData,
		},
		"a rollback with --yes": {arrange: func(s *situation) {
			s.local.live.RestorePoint = 101
			s.unattended = true
			s.localContinues = true
		}},
		"an undone plan that never ran": {arrange: func(s *situation) { s.record(datadir.Undo, s.database(noQuorum)) }},
		"an undone plan that ran": {
			arrange: func(s *situation) { s.record(datadir.Undo, s.database(0)) },
			want:    ErrPlanUndone,
			forced:  ErrPlanUndone,
		},
	} {
		s := newSituation(t)
		test.arrange(&s)
		if err := s.refusal(); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
		s.force = true
		if err := s.refusal(); !errors.Is(err, test.forced) {
			t.Errorf("%s, with --force: got %v, want %v", name, err, test.forced)
		}
	}
}

func TestPlanExceedsEveryRevisionSeen(t *testing.T) {
	const high = 1 << 50
	for name, arrange := range map[string]func(s *situation){
		"backup":     func(s *situation) { s.source.RestorePoint = high },
		"local data": func(s *situation) { s.local.live.RestorePoint = high },
		"kept data":  func(s *situation) { s.record(datadir.Restore, recovery.Source{RestorePoint: high}) },
		"earlier plan": func(s *situation) {
			s.local.jobs = []job{{Kind: datadir.Restore, plan: Plan{revision: high}}}
		},
		"old member":    func(s *situation) { s.see("b", oldCluster).Revision = high },
		"other cluster": func(s *situation) { s.see("b", otherCluster).Revision = high },
	} {
		s := newSituation(t)
		arrange(&s)
		s.plan.revision = high + 1 // a watch that resumes at this revision would not be canceled
		if err := s.refusal(); !errors.Is(err, ErrStalePlan) {
			t.Errorf("%s: got %v, want %v", name, err, ErrStalePlan)
		}
		s.plan = Plan{}
		if plan, err := s.choosePlan(0); plan.revision < high+recovery.UsualBump || err != nil {
			t.Errorf("%s: got plan %v, %v, want at least revision %d", name, plan, err, high+recovery.UsualBump)
		}
	}
}

func TestNotices(t *testing.T) {
	localRevision := func(revision int64, continues bool) func(*situation) {
		return func(s *situation) {
			s.local.live.RestorePoint = revision
			s.localContinues = continues
		}
	}
	for name, test := range map[string]struct {
		arrange func(s *situation)
		want    []noticeKind
	}{
		"the plan's cluster":  {arrange: func(s *situation) { s.see("b", planCluster) }},
		"an old survivor":     {func(s *situation) { s.see("b", oldCluster) }, []noticeKind{noticeOldMembers}},
		"a forced rollback":   {func(s *situation) { s.force = true; s.see("b", oldCluster).Quorum = true }, []noticeKind{noticeForced}},
		"another cluster":     {func(s *situation) { s.see("a", otherCluster) }, []noticeKind{noticeOtherCluster, noticeOtherFiles}},
		"same data as backup": {arrange: localRevision(100, true)},
		"newer data":          {localRevision(101, true), []noticeKind{noticeNewerData}},
		"a different history": {localRevision(101, false), []noticeKind{noticeRisk}},
		"a newer member on a different host": {
			func(s *situation) { s.see("b", oldCluster).Revision = 101 },
			[]noticeKind{noticeOldMembers, noticeNewerMember},
		},
		"newer data in a running member": {
			func(s *situation) { s.local.locked = true; s.see("a", oldCluster).Revision = 101 },
			[]noticeKind{noticeNewerData},
		},
	} {
		s := newSituation(t)
		test.arrange(&s)
		if got := kinds(s.notices()); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestUndoTarget(t *testing.T) {
	first := newSituation(t).job()
	second := newSituation(t).job()
	undone := second
	undone.Undone = true
	undo := second
	undo.Kind = datadir.Undo
	for name, test := range map[string]struct {
		jobs    []job
		plan    Plan
		want    job
		wantErr error
	}{
		"no restore":                    {wantErr: ErrNothingToUndo},
		"the last restore":              {jobs: []job{first, second}, want: second},
		"a repeated undo":               {jobs: []job{first, undone, undo}, want: undone},
		"the restore before an undo":    {jobs: []job{first, undone, undo}, plan: first.plan, want: first},
		"a restore before the last one": {jobs: []job{first, second}, plan: first.plan, wantErr: ErrNothingToUndo},
		"an unknown plan":               {jobs: []job{first}, plan: second.plan, wantErr: ErrNothingToUndo},
	} {
		got, err := localData{jobs: test.jobs}.undoTarget(test.plan)
		if got.plan != test.want.plan || got.Undone != test.want.Undone || !errors.Is(err, test.wantErr) {
			t.Errorf("%s: got %+v, %v, want %+v, %v", name, got, err, test.want, test.wantErr)
		}
	}
}
