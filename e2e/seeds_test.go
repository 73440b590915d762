//go:build e2e

package e2e

import (
	"cmp"
	"os"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
)

// envSeeds selects the seeds of the generated specs, as numbers or FIRST-LAST ranges that are separated by commas.
const envSeeds = "E2E_SEEDS"

// seeds returns the seeds that the environment selects, or else the default ones. If they are invalid, it declares a spec that fails.
func seeds(defaults string) (all []uint64) {
	for span := range strings.SplitSeq(cmp.Or(os.Getenv(envSeeds), defaults), ",") {
		from, to, _ := strings.Cut(span, "-")
		first, firstErr := strconv.ParseUint(from, 10, 32)
		last, lastErr := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if firstErr != nil || lastErr != nil || first > last {
			It("has valid seeds", func() { Fail(envSeeds + " must list numbers or ranges, for example 7,20-100") })
			return nil
		}
		for seed := first; seed <= last; seed++ {
			all = append(all, seed)
		}
	}
	return all
}

// runSeed returns the seed for the random choices of a spec that does not loop over seeds. It is the first that the environment selects,
// or else 1.
func runSeed() uint64 {
	GinkgoHelper()
	span, _, _ := strings.Cut(cmp.Or(os.Getenv(envSeeds), "1"), ",")
	first, _, _ := strings.Cut(span, "-")
	return must(strconv.ParseUint(first, 10, 32))
}

// Ginkgo shows this output only for a spec that fails.
var _ = JustAfterEach(func() {
	GinkgoWriter.Printf("%s=%d selects this spec's choices, unless its name has a seed\n", envSeeds, runSeed())
})
