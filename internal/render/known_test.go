package render_test

import (
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestAResultNamesTheUnusedKnownEntries(t *testing.T) {
	s := summaryOf(intactDrill())
	s.UnusedKnown = []report.UnusedEntry{{Entry: 2, Kind: verdict.StaleID, Reason: "wiped"}}
	for _, write := range []func(io.Writer, report.Summary) error{render.WriteSummary, render.WriteScenarioRun} {
		if text := rendered(t, func(w io.Writer) error { return write(w, s) }); !strings.Contains(text, "Entry 2 (stale-id): wiped") {
			t.Errorf("the entry is missing from:\n%s", text)
		}
	}
}
