package spec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// StepsByHand lists the steps that a restore of the source takes beside the restore commands and a plain start of etcd. A drill sets the
// quota and disarms alarms itself, so its result holds only for a restore that does the same.
func StepsByHand(source recovery.Source) []report.ExtraStep {
	var steps []report.ExtraStep
	switch {
	case source.ServerToken: // the keys that it encrypts include those of the EncryptionConfiguration
		steps = append(steps, report.ExtraStep{
			Have: "the server token",
			Why: "k3s and RKE2 encrypt their CA keys in etcd with it. " +
				"It is the file server/token below /var/lib/rancher/k3s or /var/lib/rancher/rke2 on a server.",
		})
	case source.Encrypted:
		steps = append(steps, report.ExtraStep{
			Have: "the EncryptionConfiguration of the API server",
			Why:  "The backup contains encrypted objects, and the API server cannot read them without its key, which may be in a KMS.",
		})
	}
	if source.AuthEnabled {
		steps = append(steps, report.ExtraStep{
			Have: rootLogin,
			Why:  "Authentication is enabled, and a restore brings back the passwords of the time of the backup. They were not tested.",
		})
	}
	if flag := QuotaFlag(source); flag != "" {
		steps = append(steps, report.ExtraStep{
			Flag: flag,
			Why:  fmt.Sprintf("The backup has %d MiB, and etcd refuses writes at 2048 MiB by default.", source.SizeBytes>>20),
		})
	}
	raised := func(alarm string) bool {
		return slices.ContainsFunc(source.Alarms, func(a ledger.Alarm) bool { return a.Type == alarm })
	}
	if len(source.Alarms) == 0 {
		return steps
	}
	disarm := report.ExtraStep{
		Run: ctl(source, disarmAlarms),
		Why: "The backup contains an alarm, and the restored cluster refuses writes until it is disarmed.",
	}
	if raised("NOSPACE") {
		disarm.Why += fmt.Sprintf(" NOSPACE returns if --quota-backend-bytes is not above %d.", source.SizeBytes)
	}
	if raised("CORRUPT") {
		disarm.Why += " CORRUPT means that members of the old cluster held different data: compare backups of several members."
	}
	return append(steps, disarm)
}

// StepsLeft lists the extra steps that are left when a cluster with the users of the source was read, which took a login. alarmed tells
// whether it has an alarm.
func StepsLeft(source recovery.Source, alarmed bool) []report.ExtraStep {
	return slices.DeleteFunc(StepsByHand(source), func(step report.ExtraStep) bool {
		return step.Have == rootLogin || !alarmed && step.Run == ctl(source, disarmAlarms)
	})
}

const (
	rootLogin    = "the password or a client certificate of the user root"
	disarmAlarms = "alarm disarm"
)

// ctl returns an etcdctl command for a cluster that was restored from the source.
func ctl(source recovery.Source, command string) string {
	program := distributionOf(source).Ctl
	https := func(m ledger.MemberSeat) bool { return strings.HasPrefix(strings.Join(m.PeerURLs, ""), "https:") }
	if program == "etcdctl" && slices.ContainsFunc(source.Members, https) {
		program += " --cacert CA --cert CERT --key KEY"
	}
	if source.AuthEnabled {
		program += " --user root"
	}
	return program + " " + command
}

// defaultQuota is etcd's own (server/storage/quota.go, DefaultQuotaBytes).
const defaultQuota = 2 << 30

// QuotaFlag returns a quota of twice the size of the source if etcd's default is too small or nearly so; else it is empty.
func QuotaFlag(source recovery.Source) string {
	if source.SizeBytes < defaultQuota/10*9 {
		return ""
	}
	return fmt.Sprintf("--quota-backend-bytes=%d", 2*source.SizeBytes)
}
