package request

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestDescribeAlarms(t *testing.T) {
	for want, alarms := range map[string][]ledger.Alarm{
		"no alarm": nil,
		"a CORRUPT alarm and a NOSPACE alarm for member 1f": {{Type: "CORRUPT"}, {Member: 31, Type: "NOSPACE"}},
	} {
		if got := describeAlarms(alarms); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
