package scenarios_test

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"
)

// share splits specs among shares processes and returns the specs for the process with the given index. The processes are the pods of an
// Indexed Job and do not communicate.
func share(specs []string, index, shares int) (selected []string) {
	for i, spec := range slices.Sorted(slices.Values(specs)) {
		if i%shares == index {
			selected = append(selected, spec)
		}
	}
	return selected
}

// focusOnShare limits the suite to this process's share of the selected specs if $SHARES is set.
func focusOnShare(config *types.SuiteConfig, preview Report) {
	shares, err := strconv.Atoi(os.Getenv("SHARES"))
	if err != nil {
		return
	}
	index, err := strconv.Atoi(os.Getenv("JOB_COMPLETION_INDEX")) // set by Kubernetes
	if err != nil {
		panic(err)
	}
	var specs []string
	for _, spec := range preview.SpecReports {
		if spec.State != types.SpecStateSkipped {
			specs = append(specs, spec.FullText())
		}
	}
	config.FocusStrings = []string{"^$"} // matches nothing, in case this share is empty
	for _, spec := range share(specs, index, shares) {
		config.FocusStrings = append(config.FocusStrings, "^"+regexp.QuoteMeta(preview.SuiteDescription+" "+spec)+"$")
	}
}

func TestEverySpecIsInOneShare(t *testing.T) {
	specs := []string{"e", "b", "a", "d", "c"}
	for shares := 1; shares <= 7; shares++ {
		var covered []string
		for index := range shares {
			covered = append(covered, share(specs, index, shares)...)
		}
		NewWithT(t).Expect(covered).To(ConsistOf(specs))
	}
}
