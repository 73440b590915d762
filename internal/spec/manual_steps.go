package spec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ManualSteps returns the manual steps that restoring the backup requires in addition to the restore commands and starting etcd. A drill
// sets the quota and disarms alarms itself, so its result applies only to a restore that does the same.
func ManualSteps(source recovery.Source) []report.ExtraStep {
	var steps []report.ExtraStep
	switch {
	case source.ServerToken: // the token also protects the EncryptionConfiguration's keys, so that file needs no step of its own
		steps = append(steps, report.ExtraStep{
			Have: "the server token",
			Why: "k3s and RKE2 use this token to encrypt the CA keys that they store in etcd. " +
				"Copy it from /var/lib/rancher/k3s/server/token or /var/lib/rancher/rke2/server/token on a server.",
		})
	case source.Encrypted:
		steps = append(steps, report.ExtraStep{
			Have: "the API server's EncryptionConfiguration",
			Why:  "The backup contains encrypted objects, and the API server cannot read them without the encryption key, which may be in a KMS.",
		})
	}
	if source.AuthEnabled {
		steps = append(steps, report.ExtraStep{
			Have: rootLogin,
			Why:  "Authentication is enabled, and a restore reverts passwords to those in the backup. The passwords were not tested.",
		})
	}
	if flag := QuotaFlag(source); flag != "" {
		steps = append(steps, report.ExtraStep{
			Flag: flag,
			Why:  fmt.Sprintf("The backup is %d MiB, and by default etcd rejects writes once its database reaches 2048 MiB.", source.SizeBytes>>20),
		})
	}
	hasAlarm := func(alarm string) bool {
		return slices.ContainsFunc(source.Alarms, func(a ledger.Alarm) bool { return a.Type == alarm })
	}
	if len(source.Alarms) == 0 {
		return steps
	}
	disarm := report.ExtraStep{
		Run: ctl(source, disarmAlarms),
		Why: "The backup contains an alarm, and the restored cluster rejects writes until it is disarmed.",
	}
	if hasAlarm("NOSPACE") {
		disarm.Why += fmt.Sprintf(" NOSPACE is raised again unless --quota-backend-bytes exceeds %d.", source.SizeBytes)
	}
	if hasAlarm("CORRUPT") {
		disarm.Why += " CORRUPT means that members of the old cluster had different data. Compare backups from several members."
	}
	return append(steps, disarm)
}

// RemainingManualSteps returns the manual steps that still apply to a restored cluster that was read successfully. Reading it has already
// proved that the login works. hasActiveAlarm reports whether the cluster has an active alarm.
func RemainingManualSteps(source recovery.Source, hasActiveAlarm bool) []report.ExtraStep {
	return slices.DeleteFunc(ManualSteps(source), func(step report.ExtraStep) bool {
		isLogin := step.Have == rootLogin
		isNeedlessDisarm := !hasActiveAlarm && step.Run == ctl(source, disarmAlarms)
		return isLogin || isNeedlessDisarm
	})
}

const (
	rootLogin    = "the root user's password or client certificate"
	disarmAlarms = "alarm disarm"
)

// ctl returns an etcdctl command for a cluster restored from the backup.
func ctl(source recovery.Source, command string) string {
	prefix := distributionOf(source).Ctl
	usesTLS := func(m ledger.MemberSeat) bool { return strings.HasPrefix(strings.Join(m.PeerURLs, ""), "https:") }
	if prefix == "etcdctl" && slices.ContainsFunc(source.Members, usesTLS) {
		prefix += " --cacert CA --cert CERT --key KEY"
	}
	if source.AuthEnabled {
		prefix += " --user root"
	}
	return prefix + " " + command
}

// defaultQuota is etcd's default backend quota (server/storage/quota.go, DefaultQuotaBytes).
const defaultQuota = 2 << 30

// QuotaFlag returns a flag that sets the quota to twice the backup's size, or "" if the backup is below 90% of the default quota.
func QuotaFlag(source recovery.Source) string {
	if source.SizeBytes < defaultQuota/10*9 {
		return ""
	}
	return fmt.Sprintf("--quota-backend-bytes=%d", 2*source.SizeBytes)
}
