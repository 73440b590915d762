package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/machine"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// runbookLimit returns an error if the runbook or one of its members failed and their logs show a resource limit of the test machine.
// Such a failure says nothing about the runbook or the backup.
func (d *Drill) runbookLimit(run *verify.RunbookRun, members []verify.MemberSeen) error {
	if run.ExitCode == 0 && !slices.ContainsFunc(members, func(m verify.MemberSeen) bool { return m.Fault != "" }) {
		return nil
	}
	limit := machine.LimitInLog(d.folder.RunbookLog())
	for _, m := range members {
		limit = cmp.Or(limit, machine.Limit(strings.Join(m.Log, "\n")))
	}
	return limitError(run.Program, limit)
}

// limitError returns the error for a user's script that ran into a resource limit, or nil if limit is empty.
func limitError(script, limit string) error {
	if limit == "" {
		return nil
	}
	return fmt.Errorf("%s ran into a limit of the test machine: %s", script, limit)
}
