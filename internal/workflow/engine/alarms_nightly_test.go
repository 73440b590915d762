//go:build integration && nightly

package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioRecoversDuringAnAlarm(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		steps string
		want  []string // for each recovery, the alarm that it disarms
	}{
		{"backup: a; fill-quota; backup: b; restore: a; restore: b; writes: 20", []string{"", "NOSPACE"}},
		{"fill-quota; stop: all; copy-db: a; recover: seed; fill-quota; backup: b; restore: b", []string{"NOSPACE", "NOSPACE"}},
		{"backup: a; fill-quota; stop: all; recover: replay", []string{"NOSPACE"}},
		{"request: alarm-corrupt; kill: quorum; recover: force-new-cluster", []string{"CORRUPT"}},
		{"backup: a; request: alarm-corrupt; kill: all; recover: replay", []string{"CORRUPT"}},
	} {
		t.Run(test.steps, func(t *testing.T) {
			t.Parallel()
			s := runtest.ScenarioSpec(3, test.steps)
			s.EtcdFlags = "quota-backend-bytes=4000000"
			var got []string
			for _, recovered := range runtest.MustPass(t, s, runtest.ScenarioOptions(t)).Scenario.Recoveries() {
				_, disarmed, _ := strings.Cut(strings.Join(recovered.Plan.Warnings, "\n"), "rejected writes until the ")
				alarm, _, _ := strings.Cut(disarmed, " ")
				got = append(got, alarm)
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the recoveries disarmed %q; want %q", got, test.want)
			}
		})
	}
}
