package verify

import (
	"maps"
	"slices"
)

// The subjects of CheckClients.
const (
	SubjectReads  = "reads"
	SubjectEvents = "watch events"
)

// Waiver is the reason why a required check does not apply. Only the following values waive a check.
type Waiver string

// The waivers. Waiver.Text describes them.
const (
	BackupOnly        Waiver = "backup-only"
	NoLedger          Waiver = "kubernetes-workload"
	OwnWorkload       Waiver = "application-workload"
	PendingRequests   Waiver = "pending-requests"
	Observed          Waiver = "observed"
	ReadOnly          Waiver = "read-only"
	ExternalMembers   Waiver = "external-members"
	QuorumKept        Waiver = "quorum-kept"
	ClusterKept       Waiver = "cluster-kept"
	NoOldData         Waiver = "no-old-data"
	ReusedID          Waiver = "reused-id"
	SingleMember      Waiver = "single-member"
	KeysDeleted       Waiver = "keys-deleted"
	TooLarge          Waiver = "too-large"
	OtherRevisions    Waiver = "other-revisions"
	MemberUnavailable Waiver = "member-unavailable"
	Learner           Waiver = "learner"
	OldEtcd           Waiver = "old-etcd"
	EtcdNotTested     Waiver = "etcd-not-tested"
	AcceptedRisk      Waiver = "known-finding"
	NoReaders         Waiver = "no-readers"
	NoCluster         Waiver = "no-cluster"
	NotServed         Waiver = "not-served"
	NeedsWebhook      Waiver = "needs-webhook"
	NoTools           Waiver = "no-tools"
	NoTrial           Waiver = "no-trial"
	KnownBug          Waiver = "known-bug"
	Benchmark         Waiver = "benchmark"
	NoReference       Waiver = "no-reference"
	StateNotKept      Waiver = "state-not-kept"
)

// Text describes the waiver. It returns "" for a value that is not one of the waivers.
func (w Waiver) Text() string {
	return map[Waiver]string{
		BackupOnly:        "only a backup was tested, without a workload or an outage",
		NoLedger:          "a kube-apiserver replaced the workload",
		OwnWorkload:       "your application replaced the workload",
		PendingRequests:   "the application's earlier requests may still be applied",
		Observed:          "etcd-drill only observed the cluster",
		ReadOnly:          "etcd-drill only read the cluster",
		ExternalMembers:   "etcd-drill did not start the members",
		QuorumKept:        "the test does not require quorum loss",
		ClusterKept:       "the recovery method keeps the old cluster",
		NoOldData:         "no old member still has its data",
		ReusedID:          "your restore reused a cluster ID, so nothing rejects an old member",
		SingleMember:      "the only member of a cluster has quorum by itself",
		KeysDeleted:       "keys were deleted after the restore",
		TooLarge:          "the database is too large",
		OtherRevisions:    "the hashes would cover different revisions",
		MemberUnavailable: "the member was unavailable when the snapshot was saved",
		Learner:           "etcd does not serve a learner's hash",
		OldEtcd:           "misbehaving clients can crash this etcd version",
		AcceptedRisk:      "you have accepted its finding",
		EtcdNotTested:     "etcd itself is not under test; to include this check, specify a build with --etcd or Spec.Etcd",
		NoReaders:         "the workload had no readers, or the program did not wait for them",
		NoCluster:         "the test leaves no recovered cluster",
		NotServed:         "this kube-apiserver does not serve some of the group's resources",
		NeedsWebhook:      "some of the group's objects need a conversion webhook",
		NoTools:           "the runtime or the etcd build cannot run etcd's backup tools",
		NoTrial:           "these trials need local processes, etcdctl or a larger database",
		KnownBug:          "this release of etcd is known to fail the check",
		Benchmark:         "a benchmark only compares the members with the backup",
		NoReference:       "there is no backup or other member to compare with",
		StateNotKept:      "the restore is not known to have kept the old cluster's leases, users and roles",
	}[w]
}

// Requirement is a check that a run must pass for each of its subjects.
type Requirement struct {
	Check Check `json:"check"`
	// Subjects are the members, API groups or interruption points to check. A check of the whole cluster has none. Any other check has not
	// run until its subjects are known.
	Subjects []string `json:"subjects,omitempty"`
	// Min is the number of items that must be checked for each subject. At least one always must.
	Min int64 `json:"min"`
	// Waived excuses every subject that was not checked, and WaivedFor excuses individual subjects. A failure is never excused.
	Waived    Waiver            `json:"waived,omitempty"`
	WaivedFor map[string]Waiver `json:"waivedFor,omitempty"`
}

// Required lists the checks that a run must pass. Its methods return modified copies.
type Required []Requirement

// Has reports whether the check is required.
func (r Required) Has(check Check) bool {
	return slices.ContainsFunc(r, func(q Requirement) bool { return q.Check == check })
}

// subjectsOf returns the subjects of a check, if it is required.
func (r Required) subjectsOf(check Check) []string {
	if i := slices.IndexFunc(r, func(q Requirement) bool { return q.Check == check }); i >= 0 {
		return r[i].Subjects
	}
	return nil
}

// waivedSubjects returns the subjects for which a check is waived for the given reason.
func (r Required) waivedSubjects(check Check, reason Waiver) (subjects []string) {
	for _, q := range r {
		for _, subject := range q.Subjects {
			if q.Check == check && q.WaivedFor[subject] == reason {
				subjects = append(subjects, subject)
			}
		}
	}
	return subjects
}

// With requires the checks, unless they are required already.
func (r Required) With(checks ...Check) Required {
	r = slices.Clone(r)
	for _, check := range checks {
		if !r.Has(check) {
			r = append(r, Requirement{Check: check, Min: 1})
		}
	}
	slices.SortStableFunc(r, func(a, b Requirement) int { return a.Check.stage() - b.Check.stage() })
	return r
}

// For sets the subjects of those checks that are required.
func (r Required) For(subjects []string, checks ...Check) Required {
	return r.change(checks, func(q *Requirement) { q.Subjects = subjects })
}

// AtLeast sets the minimum count of a check, if it is required.
func (r Required) AtLeast(count int64, check Check) Required {
	return r.change([]Check{check}, func(q *Requirement) { q.Min = count })
}

// Waive waives those checks that are required and not yet waived.
func (r Required) Waive(reason Waiver, checks ...Check) Required {
	return r.change(checks, func(q *Requirement) {
		if q.Waived == "" {
			q.Waived = reason
		}
	})
}

// WaiveFor waives a check for one subject.
func (r Required) WaiveFor(reason Waiver, check Check, subject string) Required {
	return r.change([]Check{check}, func(q *Requirement) {
		waivers := map[string]Waiver{subject: reason}
		maps.Copy(waivers, q.WaivedFor)
		q.WaivedFor = waivers
	})
}

func (r Required) change(checks []Check, apply func(*Requirement)) Required {
	r = slices.Clone(r)
	for i := range r {
		if slices.Contains(checks, r[i].Check) {
			apply(&r[i])
		}
	}
	return r
}
