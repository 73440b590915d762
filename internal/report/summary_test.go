package report_test

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestARunThatKeptDataSaysHowToDeleteIt(t *testing.T) {
	left := report.Left{Runs: report.Kept{Path: ".drill", SizeBytes: 1300 << 20}}
	for want, kept := range map[string][]report.Kept{
		"": nil,
		".drill holds 1300 MiB. When no test runs, rm -r .drill deletes all\n": {
			{Path: ".drill/1/work"}, {Path: ".drill/2/work"},
		},
	} {
		left.Kept = kept
		var text strings.Builder
		if err := report.WriteSummary(&text, report.Summary{Left: left}); err != nil || strings.TrimLeft(text.String(), "\n") != want {
			t.Errorf("%v, %q, want %q", err, text.String(), want)
		}
	}
}
