package runtest

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Every field of the evidence belongs to one of three classes. A run has no verdict if any stored field is removed afterward. The classes
// differ in what happens if the run never records the field.

// decisiveFields returns the fields without which a run cannot pass, unless the check that needs them is waived. The value is that check.
func decisiveFields() map[string]verify.Check { //nolint:funlen // one table
	return map[string]verify.Check{
		"Evidence.Required":           "",
		"Evidence.Base":               verify.CheckPrefix,
		"Evidence.Outage":             verify.CheckOutage,
		"Evidence.Restored":           verify.CheckMembers,
		"Evidence.Members":            verify.CheckMembers,
		"Evidence.Identity":           verify.CheckIdentity,
		"Evidence.Fence":              verify.CheckFence,
		"Evidence.Roster":             verify.CheckMemberList,
		"Evidence.Watches":            verify.CheckWatch,
		"Evidence.Clients":            verify.CheckClients,
		"Evidence.Ran":                verify.CheckVersion,
		"Evidence.Canary":             verify.CheckCanary,
		"Evidence.Living":             verify.CheckRunningCluster,
		"Evidence.Interrupted":        verify.CheckInterruptions,
		"Evidence.Supplements":        "",
		"BackupTools.Save":            verify.CheckBackupTools,
		"BackupTools.Status":          verify.CheckBackupTools,
		"SnapshotStatus.Reported":     verify.CheckBackupTools,
		"SnapshotStatus.Read":         verify.CheckBackupTools,
		"SnapshotStatus.DigestBefore": verify.CheckBackupTools,
		"SnapshotStatus.DigestAfter":  verify.CheckBackupTools,
		"Evidence.HashCheck":          verify.CheckHashCheck,
		"HashCheck.Intact":            verify.CheckHashCheck,
		"HashCheck.Changed":           verify.CheckHashCheck,
		"HashCheck.Missing":           verify.CheckHashCheck,
		"RestoreAttempt.Accepted":     verify.CheckHashCheck,
		"RestoreAttempt.Refusal":      verify.CheckHashCheck,
		"Evidence.OwnCode":            verify.CheckOwnCode,
		"OwnCode.At":                  verify.CheckOwnCode,
		"OwnCode.From":                verify.CheckOwnCode,
		"Scenario.Trials":             verify.CheckContract,
		"Trial.Name":                  verify.CheckContract,
		"Trial.Kept":                  verify.CheckContract,
		"Evidence.Tools":              verify.CheckBackupTools,
		"Outage.QuorumLost":           verify.CheckOutage,
		"Source.RestorePoint":         verify.CheckMembers,
		"Source.HashKV":               verify.CheckMembers,
		"Source.State":                verify.CheckState,
		"Member.Name":                 verify.CheckMembers,
		"Member.ID":                   verify.CheckIdentity,
		"Member.ClusterID":            verify.CheckIdentity,
		"Member.ReadAt":               verify.CheckMembers,
		"Member.Revision":             verify.CheckMembers,
		"Member.Gap":                  verify.CheckBump,
		"Member.State":                verify.CheckState,
		"Gap.Asked":                   verify.CheckBump,
		"Gap.WatchFrom":               verify.CheckBump,
		"Gap.WatchCompacted":          verify.CheckBump,
		"Fence.Observed":              verify.CheckFence,
		"Fence.OldAnsweredAs":         verify.CheckFence,
		"Canary.Acknowledged":         verify.CheckCanary,
		"Canary.SeenBy":               verify.CheckCanary,
		"Clients.Reads":               verify.CheckClients,
		"Clients.Watches":             verify.CheckClients,
		"Clients.Events":              verify.CheckClients,
		"Clients.InvalidBy":           verify.CheckInvalidRequests,
		"Clients.DeniedBy":            verify.CheckPermissions,
		"Evidence.Use":                verify.CheckProbes,
		"Use.Done":                    verify.CheckProbes,
		"Use.Probed":                  verify.CheckProbes,
		"Use.LoggedIn":                verify.CheckLogins,
		"MemberVersion.Version":       verify.CheckVersion,
		"Scenario.Rollout":            verify.CheckRollout,
		"Rollout.Members":             verify.CheckRollout,
		"VersionReading.Member":       verify.CheckRollout,
		"VersionReading.Reported":     verify.CheckRollout,
		"Versions.Server":             verify.CheckRollout,
		"MemberHash.Member":           verify.CheckRunningCluster,
		"MemberHash.HashKV":           verify.CheckRunningCluster,
		"Supplements.Kubernetes":      verify.CheckKubernetes,
		"Supplements.UserCheck":       verify.CheckUser,
		"Supplements.Application":     verify.CheckApplication,
		"Evidence.LastRevision":       verify.CheckRevision,
		"Supplements.V2Keys":          verify.CheckV2Keys,
		"Supplements.SameCluster":     verify.CheckSameCluster,
		"KubernetesCheck.Objects":     verify.CheckKubernetes,
		"KubernetesCheck.Groups":      verify.CheckKubernetes,
		"APIGroup.Name":               verify.CheckKubernetes,
		"APIGroup.Objects":            verify.CheckKubernetes,
		"UserCheck.Passed":            verify.CheckUser,
	}
}

func isDecisive(field string) bool {
	_, found := decisiveFields()[field]
	return found
}

// isWaived reports whether the evidence waives the check that needs a decisive field.
func isWaived(evidence verify.Evidence, field string) bool {
	return slices.ContainsFunc(evidence.Required, func(q verify.Requirement) bool {
		return q.Check == decisiveFields()[field] && q.Waived != ""
	})
}
