package check_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/bench/internal/stats"
)

// BenchmarkBackup reports the median ratio of etcd-drill backup's duration to the duration of etcdctl snapshot save followed by etcd-drill
// check with the same settings. The goal is at most 1.1 for 1 GiB.
func BenchmarkBackup(b *testing.B) {
	s := newSetup(b)
	url := s.serve(b)
	dir := filepath.Join(s.dir, "work")
	settings := []string{"--members=1", "--runtime=process", "--etcd=" + s.dir, "--out=" + filepath.Join(dir, "run")}
	var backups, separate, ratios []float64
	measure := func(seconds *[]float64, commands ...*exec.Cmd) {
		check(b, os.Mkdir(dir, 0o700))
		unix.Sync()
		start := time.Now()
		for _, cmd := range commands {
			run(b, cmd)
		}
		*seconds = append(*seconds, time.Since(start).Seconds())
		check(b, os.RemoveAll(dir))
	}
	file := filepath.Join(dir, "backup.db")
	procedures := []func(){
		func() {
			measure(&backups, exec.Command(s.program, append([]string{"backup", dir, url}, settings...)...))
		},
		func() {
			measure(&separate, s.tool("etcdctl", []string{"--endpoints=" + url}, "snapshot", "save", file),
				exec.Command(s.program, append([]string{"check", file}, settings...)...))
		},
	}
	for b.Loop() {
		for _, procedure := range procedures {
			procedure()
		}
		slices.Reverse(procedures) // so that changes in the machine's speed affect both equally
		pair := len(ratios)
		ratios = append(ratios, backups[pair]/separate[pair])
		b.Logf("backup %.2f s, save and check %.2f s, ratio %.2f", backups[pair], separate[pair], ratios[pair])
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(stats.Median(ratios), "times-save-and-check")
}

// serve starts a member on the backup's data until the benchmark ends, and returns its client URL.
func (s setup) serve(b *testing.B) string {
	url := "http://" + addressOrFree(b, *clientAddress)
	peerURL := "http://" + addressOrFree(b, *peerAddress)
	member := []string{
		"--name=m1", "--data-dir=" + filepath.Join(s.dir, "data"), "--initial-cluster=m1=" + peerURL,
		"--initial-advertise-peer-urls=" + peerURL,
	}
	run(b, s.tool("etcdutl", []string{"snapshot", "restore", s.backup}, member...))
	etcd := s.tool("etcd", member, "--listen-peer-urls="+peerURL, "--listen-client-urls="+url, "--advertise-client-urls="+url,
		fmt.Sprintf("--quota-backend-bytes=%d", s.sizeBytes+quotaHeadroom))
	check(b, etcd.Start())
	b.Cleanup(func() {
		check(b, etcd.Process.Kill())
		_ = etcd.Wait() // reports the signal
	})
	run(b, s.tool("etcdctl", []string{"--endpoints=" + url, "--dial-timeout=" + timeout.String(), "--command-timeout=" + timeout.String()},
		"put", "ready", "1"))
	return url
}
