package scenarios_test

import (
	"fmt"
	"regexp"
	"strconv"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"
)

// focusOnShare limits config to one share of the specs that the preview selects. The shares run in processes that do not communicate, such
// as the pods of an Indexed Job. count and index are the values of SHARES and JOB_COMPLETION_INDEX. An empty count keeps all specs.
func focusOnShare(config *types.SuiteConfig, preview Report, count, index string) error {
	if count == "" {
		return nil
	}
	shares, err := strconv.Atoi(count)
	if err != nil || shares < 1 {
		return fmt.Errorf("SHARES is %q, but must be a positive number", count)
	}
	own, err := strconv.Atoi(index)
	if err != nil || own < 0 || own >= shares {
		return fmt.Errorf("JOB_COMPLETION_INDEX is %q, but must be a number from 0 to %d", index, shares-1)
	}
	config.FocusStrings = []string{"^$"} // matches nothing, in case this share is empty
	for i, spec := range selectedSpecs(preview) {
		if i%shares == own {
			config.FocusStrings = append(config.FocusStrings, "^"+regexp.QuoteMeta(suiteName+" "+spec)+"$")
		}
	}
	return nil
}

var _ = Describe("the shares", func() {
	It("run every spec exactly once", func(ctx SpecContext) {
		all := must(preview(ctx, types.NewDefaultSuiteConfig()))
		var selected []string
		for _, index := range []string{"0", "1"} {
			config := types.NewDefaultSuiteConfig()
			Expect(focusOnShare(&config, all, "2", index)).To(Succeed())
			selected = append(selected, selectedSpecs(must(preview(ctx, config)))...)
		}
		Expect(selected).To(And(HaveLen(len(suite.preview.SpecReports)), ConsistOf(selectedSpecs(all))))
	})

	It("are rejected if they are out of range", func() {
		for _, share := range [][2]string{{"4", "4"}, {"4", "-1"}, {"4", ""}, {"0", "0"}, {"four", "0"}} {
			Expect(focusOnShare(new(types.SuiteConfig), suite.preview, share[0], share[1])).NotTo(Succeed(), "%q", share)
		}
	})
})
