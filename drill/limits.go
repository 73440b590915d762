package drill

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/readiness"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// explainByLimit attributes a failure to a member that exited because of a resource limit, so that it no longer wraps ErrNotServing. A
// member can exit after its startup was awaited, and the failure is then only a timeout. Evidence of lost or diverged data still counts.
func explainByLimit(err error, exited []harness.Ending) error {
	at := slices.IndexFunc(exited, func(member harness.Ending) bool { return exitcause.Limit(member.Log) != "" })
	if err == nil || at < 0 || readiness.Finding(err).Kind != verify.Dead {
		return err
	}
	limit := exitcause.Limit(exited[at].Log)
	switch {
	case errors.Is(err, ErrNotServing):
		return fmt.Errorf("%w: %s", limitError(exited[at].Member, limit), err.Error())
	case strings.Contains(err.Error(), limit):
		return err
	}
	return fmt.Errorf("%w: %w", limitError(exited[at].Member, limit), err)
}

// limitError returns the error for a script or a member that ran into a resource limit, or nil if limit is empty.
func limitError(process, limit string) error {
	if limit == "" {
		return nil
	}
	return fmt.Errorf("%s ran into a limit of the test machine: %s", process, limit)
}
