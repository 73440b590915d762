package benchreport

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// estimated returns a benchmark of 1s + 10s per GiB, whose fit supports 3 GiB.
func estimated() Benchmark {
	b := Benchmark{
		Machine: Machine{OS: "linux", Arch: "arm64", CPUs: 4, AvailableBytes: 16 * gibibyte, Busy: 0.5},
		Builds:  []Build{{Version: "3.7.5"}},
		Limits:  Limits{RTO: time.Minute},
		Estimates: []Estimate{{
			Fixed: time.Second, PerGiB: 10 * time.Second, Interval: Range[time.Duration]{Low: 9 * time.Second, High: 12 * time.Second},
			ValidBytes: 3 * gibibyte,
		}},
	}
	for i, size := range []string{"64MiB", "128MiB", "192MiB"} {
		took := time.Second + time.Duration(i+1)*625*time.Millisecond
		b.Configurations = append(b.Configurations, Configuration{
			Size: size, SizeBytes: int64(i+1) << 26, Members: 3, Verification: report.Passed, Samples: []report.RTO{{Total: took}}, Median: took,
		})
	}
	return b
}

func TestAnEstimateAnswersForTheQuotaAndTheMaximum(t *testing.T) {
	NewWithT(t).Expect(estimated().Sheet().AnswersText()).To(And(
		ContainSubstring("Time at 2 GiB? ~21s, estimate: about 21s (19s to 25s), within the RTO"),
		ContainSubstring("Time at 8 GiB? 73s+, estimate: at least 73s, above the RTO"),
	))
}

func TestAnEstimateSaysThatItCannotDecideTheRTO(t *testing.T) {
	b := estimated()
	b.Limits.RTO = 20 * time.Second
	NewWithT(t).Expect(b.Sheet().AnswersText()).To(ContainSubstring("(19s to 25s), which may exceed the RTO of 20s"))
}

func TestThePictureStandsAlone(t *testing.T) {
	g := NewWithT(t)
	var svg strings.Builder
	g.Expect(WriteSVG(&svg, estimated())).To(Succeed())
	for _, want := range []string{
		"linux/arm64, 4 CPUs", "unreliable times", "too few samples", "RTO 1m", `class="band"`, "2 GiB: about 21s", "8 GiB: at least 73s",
	} {
		g.Expect(svg.String()).To(ContainSubstring(want))
	}
	g.Expect(strings.Count(svg.String(), `class="mark at-least"`)).To(Equal(1))
}

func TestABackupOfLeasesIsNamed(t *testing.T) {
	c := Configuration{SizeBytes: 10 << 20, Keys: 100, Reclaimable: &Reclaimable{Leases: 100_000}}
	NewWithT(t).Expect(c.reclaimableLines()).To(ContainElement(ContainSubstring("100,000 leases")))
}
