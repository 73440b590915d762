// Package clients_test measures what the clients that read and watch beside a load cost its writes.
package clients_test

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/process"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/verify/model"
)

func TestMain(m *testing.M) {
	linked.Main()
	os.Exit(m.Run())
}

// each is how long one load runs.
const each = 3 * time.Second

// BenchmarkWritesBesideClients compares a load with clients to one without, one after the other on the same cluster. The metrics are
// ratios: 0.8 means that clients cost a fifth of the writes. That by processor time depends less on other programs.
func BenchmarkWritesBesideClients(b *testing.B) {
	cluster := start(b)
	var alone, beside speed
	for b.Loop() {
		alone.add(writes(b, cluster, nil))
		told := load.NewRecorder([]byte("bench"), func() (ledger.Spill, error) { return os.CreateTemp(b.TempDir(), "told-") })
		beside.add(writes(b, cluster, told))
	}
	b.ReportMetric(beside.writes/alone.writes, "of-writes")
	b.ReportMetric((alone.used/alone.writes)/(beside.used/beside.writes), "of-writes-by-processor-time")
}

// speed is how many writes were acknowledged, and the processor time of everything.
type speed struct{ writes, used float64 }

func (s *speed) add(other speed) {
	s.writes += other.writes
	s.used += other.used
}

func start(b *testing.B) *harness.Cluster {
	ctx, dir := b.Context(), b.TempDir()
	runtime := process.New(process.Config{CacheDir: dir, Linked: linked.Etcd()})
	record, err := harness.NewRun(harness.RunConfig{StateDir: filepath.Join(dir, "state"), WorkDir: filepath.Join(dir, "work")})
	check(b, err)
	site, err := runtime.Open(ctx, record)
	check(b, err)
	b.Cleanup(func() {
		check(b, site.Close(ctx, false)) // also after the context has ended
		check(b, record.Close(false))
	})
	layout, err := harness.NewLayout(site, 3, "bench")
	check(b, err)
	cluster, err := harness.Prepare(ctx, site, harness.ClusterSpec{Layout: layout, Generation: 1})
	check(b, err)
	check(b, cluster.Start(ctx))
	check(b, cluster.AwaitReady(ctx, time.Minute))
	return cluster
}

// writes runs a load. Of a sound etcd, clients are told nothing wrong.
func writes(b *testing.B, cluster *harness.Cluster, told *load.Recorder) speed {
	file, err := os.CreateTemp(b.TempDir(), "ledger-")
	check(b, err)
	options := load.Options{
		Access: cluster.Access(), Ledger: ledger.NewWriter(file), Seed: uint64(time.Now().UnixNano()), DigestKey: []byte("bench"), Recorder: told,
	}
	for _, m := range cluster.Members() {
		options.Targets = append(options.Targets, m)
	}
	running, err := load.Start(b.Context(), options)
	check(b, err)
	before := processorTime()
	<-time.After(each)
	measured := speed{writes: float64(running.Tally().Acknowledged), used: processorTime() - before}
	_, err = running.Stop(b.Context())
	check(b, err)
	if told == nil {
		return measured
	}
	answers := told.Answers()
	entries := ledger.ReadEntries(func() (io.ReadCloser, error) { return os.Open(file.Name()) })
	result, err := model.Judge(entries, answers, func() (ledger.Spill, error) { return os.CreateTemp(b.TempDir(), "judge-") })
	check(b, err)
	if result.Reads == 0 || len(result.Breaches) > 0 {
		b.Errorf("%d reads, and found %v", result.Reads, result.Breaches)
	}
	return measured
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
