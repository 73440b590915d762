package readiness

import (
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Finding names the reason for which a recovered cluster does not work.
func Finding(reason error) verify.Finding {
	finding := verify.Finding{Kind: verify.Dead, Outcome: verify.Damaged, Text: reason.Error()}
	switch {
	case errors.Is(reason, harness.ErrDiverged):
		finding.Kind = verify.Diverged
	case errors.Is(reason, ErrLostLog):
		finding.Kind = verify.Lost
	case errors.Is(reason, ErrStrangers):
		finding.Kind = verify.Stray
	case errors.Is(reason, rpctypes.ErrPermissionDenied):
		finding.Kind, finding.Text = verify.Missing, "the user root or its role is missing: "+finding.Text
	}
	return finding
}

// WithEnded adds the members to the verdict that ended by themselves. If acknowledged writes are gone, as err says, that comes first.
func WithEnded(verdict verify.Verdict, endings []harness.Ending, err error) verify.Verdict {
	byMachine := slices.IndexFunc(endings, func(e harness.Ending) bool { return e.Outside != "" })
	for _, e := range endings {
		if byMachine >= 0 && e.Outside == "" && exitcause.Silent(e.Log) {
			e.Outside = "probably like " + endings[byMachine].Member
		}
		verdict = verdict.WithEnded(e.Member, e.String(), e.Outside != "")
	}
	if errors.Is(err, ErrLostLog) {
		return verdict.WithFirst(Finding(err))
	}
	return verdict
}
