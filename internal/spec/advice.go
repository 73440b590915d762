package spec

import (
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// KubernetesAdvice returns advice for the restore of a Kubernetes backup, or for clients after a restore that is done. ahead is by how many
// revisions the running cluster is known to be ahead of the backup, which a bump must exceed.
func KubernetesAdvice(bump uint64, done bool, ahead int64) []string {
	usual := uint64(recovery.UsualBump * (1 + ahead/recovery.UsualBump))
	if bump >= usual {
		return nil
	}
	missed := fmt.Sprintf("Kubelets and controllers silently miss changes if more than %d revisions were written after the backup", bump)
	if bump == 0 {
		missed = "Kubelets and controllers silently miss changes if anything was written after the backup"
	}
	if done {
		return []string{missed + ": restart the API servers, then controller managers, schedulers, kubelets and all other clients that watch."}
	}
	return []string{fmt.Sprintf("%s. Give etcdutl snapshot restore the flags --bump-revision %d --mark-compacted.", missed, usual)}
}

// NotCarried lists data of the old cluster that no restore of this backup to so many members brings back. beyond is how many revisions the
// backup lacks that another member of the running cluster had.
func NotCarried(s recovery.Source, c recovery.Contents, members int, beyond int64) []string {
	var all []string
	say := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	say("writes after the backup")
	if beyond > 0 {
		say("%d revisions that another member of the running cluster had, but not the member that the snapshot was saved from", beyond)
	}
	if s.V2Keys > 0 {
		say("about %d keys of the v2 API: no snapshot holds them", s.V2Keys)
	}
	if s.Kind == recovery.DBCopy {
		say("writes that the member had not flushed into its database file: " +
			"those of its last 100 ms, or more if it was killed under load")
	}
	if n := len(s.Members); n > 0 {
		say("member list: %d in the backup, %d in the restored cluster", n, members)
	}
	if c.Leases > 0 {
		say("remaining time of %d %s: each starts again with its full TTL", c.Leases, english.PluralWord(int(c.Leases), "lease", ""))
	}
	if s.AuthEnabled {
		say("login tokens: clients must log in again")
	}
	return all
}
