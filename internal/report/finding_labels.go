package report

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// findingLabel describes a kind of finding in a few plain words. The kind itself appears in JSON, and here only if this release does not
// know it.
func findingLabel(kind verify.Kind) string { return cmp.Or(findingLabels()[kind], string(kind)) }

func findingLabels() map[verify.Kind]string {
	return map[verify.Kind]string{
		verify.Missing:   "missing data",
		verify.Changed:   "changed data",
		verify.Undeleted: "deleted key still present",
		verify.Phantom:   "unexpected data",
		verify.Torn:      "partial transaction",
		verify.Lost:      "lost write",
		verify.Diverged:  "diverged data",
		verify.Outdated:  "outdated snapshot",
		verify.WrongHash: "wrong checksum",
		verify.Stray:     "unexpected cluster state",

		verify.StaleID:       "old ID reused",
		verify.WrongID:       "unexpected ID",
		verify.Unfenced:      "old member not rejected",
		verify.Rewound:       "revision went backward",
		verify.Uncompacted:   "history not compacted",
		verify.BadSource:     "corrupt backup",
		verify.Deaf:          "watch not canceled",
		verify.Dead:          "cluster unavailable",
		verify.BadRunbook:    "recovery problem",
		verify.Split:         "split cluster",
		verify.BadBackup:     "backup command failed",
		verify.Twice:         "writes applied twice",
		verify.Foreign:       "backup from a different cluster",
		verify.NotRestored:   "backup not restored",
		verify.TooFewMembers: "too few members",
		verify.CommandFailed: "test command failed",
		verify.NoRestore:     "nothing restored",
		verify.Inconsistent:  "inconsistent cluster",

		verify.WatchOrder:      "watch events out of order",
		verify.WatchGap:        "missed watch event",
		verify.WatchWrong:      "wrong watch event",
		verify.StaleRead:       "stale read",
		verify.WrongRead:       "wrong read result",
		verify.WrongBranch:     "wrong transaction branch",
		verify.KeysLeft:        "key not deleted",
		verify.LeaseKept:       "key still attached to its old lease",
		verify.LeaseEarly:      "lease expired early",
		verify.LeaseLate:       "lease did not expire",
		verify.Ended:           "member exited",
		verify.WrongVersion:    "wrong etcd version",
		verify.Unprotected:     "unauthorized access",
		verify.Denied:          "authorized request denied",
		verify.UnsafeAdd:       "member added unsafely",
		verify.Helpless:        "request that does not need quorum failed",
		verify.AcceptedInvalid: "invalid request accepted",
		verify.WrongError:      "wrong error",

		verify.StartsEmpty:  "etcd starts empty",
		verify.JoinsEmpty:   "etcd joins without data",
		verify.StartsPartly: "etcd starts with partial data",
		verify.NeverWrites:  "etcd never accepts writes",
		verify.NeverLed:     "etcd never has a leader",

		verify.NoDisaster: "quorum not lost",
		verify.NoEvidence: "not verified",
		verify.TooLittle:  "insufficient test coverage",
		verify.Hazard:     "warning",
	}
}
