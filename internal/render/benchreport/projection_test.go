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
			ValidBytes: 3 * gibibyte, MeasuredBytes: 192 << 20,
		}},
	}
	for i, size := range []string{"64MiB", "128MiB", "192MiB"} {
		took := time.Second + time.Duration(i+1)*625*time.Millisecond
		b.Configurations = append(b.Configurations, Configuration{
			Size: size, SizeBytes: int64(i+1) << 26, ValueBytes: DefaultValueBytes, Members: 3, Verification: report.Passed,
			Samples: []report.RTO{{Total: took}}, Median: took,
		})
	}
	return b
}

func TestAnEstimateAnswersForTheQuotaAndTheMaximum(t *testing.T) {
	NewWithT(t).Expect(estimated().Sheet().AnswersText()).To(And(
		ContainSubstring("Time at 2 GiB? ~21s, estimate: about 21s (19s to 25s), which may exceed the RTO of 1m"),
		ContainSubstring("Time at 8 GiB? 73s+, estimate: at least 73s, above the RTO"),
	))
}

func TestOnlyASizeNearTheMeasuredOnesMeetsTheRTO(t *testing.T) {
	const mayExceed = "about 21s (19s to 25s), which may exceed"
	measured := func(size string, bytes int64, took time.Duration) func(*Benchmark) {
		return func(b *Benchmark) {
			c := b.Configurations[0]
			c.Size = size
			c.SizeBytes = bytes
			c.Median = took
			b.Configurations = append(b.Configurations, c)
		}
	}
	for name, c := range map[string]struct {
		change      func(*Benchmark)
		want        string
		wantCommand bool
	}{
		"twice the size":        {func(*Benchmark) {}, "about 21s (19s to 25s), within", false},
		"more than twice":       {func(b *Benchmark) { b.Estimates[0].MeasuredBytes-- }, mayExceed, true},
		"an RTO in the range":   {func(b *Benchmark) { b.Limits.RTO = 20 * time.Second }, mayExceed, false},
		"an incomplete run":     {func(b *Benchmark) { b.Failure = "interrupted" }, mayExceed, false},
		"too little memory":     {func(b *Benchmark) { b.Estimates[0].ValidBytes = gibibyte }, "at least 19s, which may exceed", true},
		"a slower smaller size": {measured("1GiB", gibibyte, 70*time.Second), "at least 70s, above", true},
		"the size itself":       {measured("2GiB", 2*gibibyte+4096, 70*time.Second), "measured: 70.0s, above", false},
	} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			b := estimated()
			b.Estimates[0].MeasuredBytes = gibibyte
			c.change(&b)
			answer := b.projectionAnswers()[0]
			g.Expect(answer.Text).To(ContainSubstring(c.want))
			g.Expect(strings.Contains(strings.Join(answer.More, " "), "`etcd-drill bench --sizes 2GiB ")).To(Equal(c.wantCommand))
		})
	}
}

func TestTheCommandRepeatsTheSettings(t *testing.T) {
	b := estimated()
	b.Machine.Runtime = "process"
	b.Machine.Dir = "/mnt/my ssd"
	b.Builds = []Build{{Name: "base", Etcd: "3.6"}, {Name: "pr", Etcd: "/opt/pr"}}
	b.EtcdFlags = []string{"election-timeout=5000"}
	b.Configurations[1].Members = 1
	b.Configurations[2].ValueBytes = 128
	NewWithT(t).Expect(b.measureCommand("2GiB")).To(Equal("`etcd-drill bench --sizes 2GiB --value-size 128B,1KiB --members 1,3 " +
		"--etcd 3.6,/opt/pr --etcd-flag election-timeout=5000 --runtime process --dir '/mnt/my ssd' --rto 1m0s`"))
	b.RestoreCommands = []Command{{Name: "restore.sh", Line: "./restore.sh"}}
	b.WithoutTLS = true
	NewWithT(t).Expect(b.measureCommand("2GiB")).To(ContainSubstring(" --restore-command ./restore.sh --tls=false "))
}

func TestALargerDatabaseNeverShowsAShorterTime(t *testing.T) {
	for _, valid := range []int64{192 << 20, gibibyte, 3 * gibibyte, 7 * gibibyte, 20 * gibibyte} {
		b := estimated()
		b.Estimates[0].Interval.Low = 2 * time.Second
		b.Estimates[0].ValidBytes = valid
		e := b.Estimates[0]
		for bytes := int64(0); bytes < 8*gibibyte; bytes += 64 << 20 {
			if before, after := e.at(bytes), e.at(bytes+64<<20); after.Duration < before.Duration {
				t.Errorf("linear up to %d bytes: the time falls from %s to %s after %d bytes", valid, before, after, bytes)
			}
		}
		fit := b.estimateChart().Series[0].Fit
		path := []position{fit.Start, fit.Reach, fit.Limit}
		for _, segment := range fit.Beyond {
			path = append(path, segment.Low, segment.High)
		}
		for i, point := range path[1:] {
			if point.X < path[i].X || point.Y > path[i].Y { // Y grows downward
				t.Errorf("linear up to %d bytes: the line falls: %v", valid, path)
			}
		}
	}
}

func TestThePictureStandsAlone(t *testing.T) {
	g := NewWithT(t)
	var svg strings.Builder
	g.Expect(WriteSVG(&svg, estimated())).To(Succeed())
	for _, want := range []string{
		"linux/arm64, 4 CPUs", "unreliable times", "too few samples", "RTO 1m", `class="band"`, "2 GiB: about 21s", "8 GiB: at least 73s",
		"--sizes 2GiB,8GiB",
	} {
		g.Expect(svg.String()).To(ContainSubstring(want))
	}
	g.Expect(strings.Count(svg.String(), `class="mark at-least"`)).To(Equal(1))
}

func TestABackupOfLeasesIsNamed(t *testing.T) {
	c := Configuration{SizeBytes: 10 << 20, Keys: 100, Reclaimable: &Reclaimable{Leases: 100_000}}
	NewWithT(t).Expect(c.reclaimableLines()).To(ContainElement(ContainSubstring("100,000 leases")))
}
