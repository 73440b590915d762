package main

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestRepeatedDrillsShowEachWarningOnce(t *testing.T) {
	t.Parallel()
	var batch drillBatch
	first := batch.unseenWarnings(report.WithSpecWarnings(report.Report{}, []string{"12 revisions"}))
	second := batch.unseenWarnings(report.WithSpecWarnings(report.Report{}, []string{"7 revisions", "unused"}))
	if got, want := slices.Concat(first, second), []string{"Warning: 12 revisions", "Warning: unused"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
