package scenarios_test

import (
	"context"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/specpreview"
)

// preview returns a report of all specs, in which those that config does not select are skipped.
func preview(ctx context.Context, config types.SuiteConfig) (Report, error) {
	return specpreview.List(ctx, linked.Etcd().Program, config)
}

// selectedSpecs returns the sorted texts of the specs that a preview selects.
func selectedSpecs(preview Report) (texts []string) {
	for _, spec := range preview.SpecReports {
		if spec.State != types.SpecStateSkipped {
			texts = append(texts, spec.FullText())
		}
	}
	slices.Sort(texts)
	return texts
}
