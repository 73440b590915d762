package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// envShare limits the long specs (label full) to one share, written as INDEX/COUNT with an index from 1.
const envShare = "E2E_SHARE"

// otherShares returns skip patterns for the long specs outside the share. An empty share skips nothing. The split does not depend on
// Ginkgo's filters or random seed.
func otherShares(preview Report, share string) ([]string, error) {
	if share == "" {
		return nil, nil
	}
	left, right, _ := strings.Cut(share, "/")
	index, indexErr := strconv.Atoi(left)
	count, countErr := strconv.Atoi(right)
	if indexErr != nil || countErr != nil || index < 1 || index > count {
		return nil, fmt.Errorf("invalid %s %q: use INDEX/COUNT with an index from 1 to COUNT, for example 2/6", envShare, share)
	}
	var names []string
	for _, spec := range preview.SpecReports {
		if slices.Contains(spec.Labels(), "full") {
			names = append(names, spec.FullText())
		}
	}
	slices.Sort(names)
	var skip []string
	for i, name := range slices.Compact(names) {
		if i%count != index-1 {
			skip = append(skip, "^"+regexp.QuoteMeta(preview.SuiteDescription+" "+name)+"$")
		}
	}
	return skip, nil
}

// takeTurns makes expensive variants of one spec rotate: make test-all runs the variant with this index for one in count seeds. Any other
// command runs every variant.
func takeTurns(index, count int) {
	GinkgoHelper()
	if etcdtest.TestsAll() && (GinkgoRandomSeed()+int64(index))%int64(count) != 0 {
		Skip("this variant runs with other seeds")
	}
}

func TestEveryLongSpecIsInOneShare(t *testing.T) {
	g := NewWithT(t)
	long := []string{"b (1)", "a", "a b", "a", "c", "d"}
	preview := Report{SuiteDescription: "e2e"}
	for _, name := range long {
		preview.SpecReports = append(preview.SpecReports, SpecReport{LeafNodeText: name, LeafNodeLabels: []string{"full"}})
	}
	preview.SpecReports = append(preview.SpecReports, SpecReport{LeafNodeText: "short"})
	for count := 1; count <= 7; count++ {
		var ran []string
		for index := 1; index <= count; index++ {
			skip, err := otherShares(preview, fmt.Sprintf("%d/%d", index, count))
			g.Expect(err).NotTo(HaveOccurred())
			for _, spec := range preview.SpecReports {
				skips := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString("e2e " + spec.FullText()) }
				if !slices.ContainsFunc(skip, skips) {
					ran = append(ran, spec.FullText())
				}
			}
		}
		g.Expect(ran).To(ConsistOf(slices.Concat(long, slices.Repeat([]string{"short"}, count))))
	}
}

func TestInvalidShareIsRejected(t *testing.T) {
	for _, share := range []string{"2", "0/6", "7/6", "1/0", "a/b", "1/2/3"} {
		if _, err := otherShares(Report{}, share); err == nil {
			t.Errorf("share %q: got no error, want one", share)
		}
	}
}
