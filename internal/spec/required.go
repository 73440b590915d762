package spec

import (
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Workflow identifies the sequence of phases that a run follows.
type Workflow int

// The workflows.
const (
	// Phases is a program that calls the phases one by one. The spec does not determine which ones it calls.
	Phases Workflow = iota
	Rehearsal
	RunbookTest
	BackupCheck
	KubernetesRehearsal
	InterruptionTest
	Observation
	// CrashTest is the test that follows a recovery. It has its own evidence.
	CrashTest
	// Application is a run in which the user's application replaces the workload.
	Application
	// CrashPoint is a rehearsal in which one member crashes at a given file operation.
	CrashPoint
	// Scenario is a run that follows the steps of a scenario. Each of its histories has its own evidence; see RequiredForHistory.
	Scenario
)

// WorkflowOf returns the workflow that the spec selects.
func WorkflowOf(s Spec) Workflow {
	switch {
	case s.Scenario != "":
		return Scenario
	case s.UserBackup != nil:
		return BackupCheck
	case s.App != nil:
		return Application
	case s.Kubernetes != nil:
		return KubernetesRehearsal
	case s.Interrupt.IsOperation():
		return CrashPoint
	case s.Interrupt != "":
		return InterruptionTest
	case s.Runbook != "":
		return RunbookTest
	}
	return Rehearsal
}

// Required returns the checks that a run must pass, with the waivers that are known before it starts. userCheck is set if the user has
// supplied a check. The run adds the subjects, and the waivers that depend on what it finds.
func Required(w Workflow, s Spec, userCheck bool) verify.Required {
	r := verify.Required{}.With(verify.CheckOutage, verify.CheckPrefix, verify.CheckMembers, verify.CheckIdentity, verify.CheckState,
		verify.CheckMemberList, verify.CheckCanary)
	switch w {
	case Phases:
		r = r.With(verify.CheckFence, verify.CheckVersion, verify.CheckClients)
	case Rehearsal:
		r = r.With(verify.CheckFence, verify.CheckVersion, verify.CheckClients, verify.CheckInvalidRequests, verify.CheckCrashTest)
		if s.Auth {
			r = r.With(verify.CheckPermissions)
		}
	case CrashPoint:
		r = r.With(verify.CheckFence, verify.CheckVersion, verify.CheckClients, verify.CheckCrashTest)
	case RunbookTest:
		r = r.With(verify.CheckFence, verify.CheckVersion, verify.CheckClients, verify.CheckCrashTest).
			Waive(verify.ExternalMembers, verify.CheckCrashTest)
	case BackupCheck:
		r = requiredForBackup(r, s)
	case KubernetesRehearsal:
		r = r.With(verify.CheckBackup, verify.CheckFence, verify.CheckVersion, verify.CheckCrashTest, verify.CheckKubernetes).
			Waive(verify.NoLedger, verify.CheckOutage, verify.CheckPrefix, verify.CheckFence, verify.CheckState, verify.CheckMemberList)
	case Application:
		r = requiredForApplication(r, s)
	case Scenario:
		r = verify.Required{}.With(verify.CheckCrashTest)
		if s.App != nil {
			r = verify.Required{}.With(verify.CheckApplication)
		}
	case InterruptionTest:
		r = verify.Required{}.With(verify.CheckInterruptions)
	case Observation:
		r = r.With(verify.CheckFence).Waive(verify.Observed, verify.CheckFence, verify.CheckState, verify.CheckMemberList).
			Waive(verify.QuorumKept, verify.CheckOutage)
	case CrashTest:
		r = r.With(verify.CheckClients, verify.CheckProbes)
	}
	restoresItself := w == Rehearsal && s.RouteOrDefault().NeedsSource() || w == KubernetesRehearsal ||
		w == BackupCheck && s.Runbook == "" && s.UserBackup.Restored == nil
	if restoresItself && s.BumpRevision > 0 {
		r = r.With(verify.CheckBump)
	}
	savesSnapshot := s.Source == recovery.SavedSnapshot && s.RouteOrDefault().NeedsSource() && s.Route != recovery.RouteReplay
	if w == Rehearsal && savesSnapshot {
		r = r.With(verify.CheckBackupTools, verify.CheckHashCheck)
	}
	if userCheck {
		r = r.With(verify.CheckUser)
	}
	if w == InterruptionTest {
		r = r.Waive(verify.NoCluster, verify.CheckUser)
	}
	return r.For([]string{verify.SubjectReads, verify.SubjectEvents}, verify.CheckClients)
}

// requiredForBackup adapts the checks that all workflows share to the check of a user's backup.
func requiredForBackup(r verify.Required, s Spec) verify.Required {
	r = r.With(verify.CheckBackup, verify.CheckFence, verify.CheckVersion, verify.CheckCrashTest, verify.CheckV2Keys).
		Waive(verify.BackupOnly, verify.CheckOutage, verify.CheckPrefix, verify.CheckFence)
	backup := s.UserBackup
	if backup.Living != nil {
		r = r.With(verify.CheckRunningCluster)
	}
	if backup.WritesOnly {
		r = r.With(verify.CheckClients).Waive(verify.BackupOnly, verify.CheckClients)
	}
	if backup.Against != nil {
		r = r.With(verify.CheckSameCluster)
	}
	if backup.Kubernetes != nil {
		r = r.With(verify.CheckKubernetes)
	}
	switch {
	case backup.Restored != nil:
		r = r.Waive(verify.ReadOnly, verify.CheckState, verify.CheckMemberList, verify.CheckCanary, verify.CheckCrashTest)
	case s.Runbook != "":
		r = r.Waive(verify.ExternalMembers, verify.CheckMemberList, verify.CheckCrashTest)
	}
	return r
}
