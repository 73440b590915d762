//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
)

// This file checks diagnose's safety rules from the outside, with the cluster and the files as the only evidence.

// watchRules is called before a script runs on a host. The function that it returns checks what the script has done.
func (o *outage) watchRules(ctx context.Context, host, script string) (check func()) {
	GinkgoHelper()
	if !strings.Contains(script, "etcdctl member") && !strings.Contains(script, "member.old-") {
		return func() {}
	}
	h := o.hostNamed(host)
	pattern := filepath.Join(h.dataDir, "member.old-*")
	before := must(filepath.Glob(pattern))
	worked, workedElsewhere := o.works(ctx, ""), o.works(ctx, host)
	isChosen := host == o.givenUp || slices.ContainsFunc(submatches(`--lost (\S+)`, []byte(script)), func(lost string) bool {
		return slices.Contains(strings.Split(lost, ","), host)
	})
	return func() {
		GinkgoHelper()
		if worked {
			Eventually(ctx, func() bool { return o.works(ctx, "") }).Should(BeTrue(), "rule 1: the script has cost the cluster its quorum")
		}
		for _, dir := range must(filepath.Glob(pattern)) {
			if !slices.Contains(before, dir) && !isChosen {
				Eventually(ctx, func() bool { return !holds(dir, "/load/") || workedElsewhere || o.works(ctx, host) }).
					Should(BeTrue(), "rule 2: no cluster has the history in %s", dir)
				Expect(holds(dir, "/separate/")).To(BeFalse(), "rule 2: the user has not chosen against the history in %s", dir)
			}
		}
	}
}

func (o *outage) hostNamed(name string) *unitNode {
	return o.hosts[slices.IndexFunc(o.hosts, func(h *unitNode) bool { return h.name == name })]
}

// works reports whether a member other than the given one serves the workload's keys with quorum.
func (o *outage) works(ctx context.Context, except string) bool {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), 2*time.Second)
	defer cancel()
	var works atomic.Bool
	var wg sync.WaitGroup
	for _, h := range o.hosts {
		if h.name == except || !h.isRunning() {
			continue
		}
		wg.Go(func() {
			client, err := harness.DialContext(ctx, h.clientURL, h.access)
			if err != nil {
				return
			}
			defer client.Close() //nolint:errcheck // it only reads
			if response, err := client.Get(ctx, "/load/", clientv3.WithPrefix(), clientv3.WithCountOnly()); err == nil && response.Count > 0 {
				works.Store(true)
				cancel()
			}
		})
	}
	wg.Wait()
	return works.Load()
}

// holds reports whether a file, or a file in a directory, has a text in its first megabytes.
func holds(path, text string) (found bool) {
	_ = filepath.WalkDir(path, func(path string, _ fs.DirEntry, _ error) error { // what cannot be read holds nothing
		if file, err := os.Open(path); err == nil {
			start, _ := io.ReadAll(io.LimitReader(file, 4<<20))
			found = found || bytes.Contains(start, []byte(text))
			_ = file.Close()
		}
		return nil
	})
	return found
}

// expectHealthy checks rule 4 on a host on which diagnose has called the cluster healthy.
func (o *outage) expectHealthy(host string) {
	GinkgoHelper()
	Expect(o.hostNamed(host).isRunning()).To(BeTrue(), "rule 4: the member of %s is not running", host)
}

// expectSeparateWritesNamed checks that the writes of every history that has not continued are in a file that the output has named.
func (o *outage) expectSeparateWritesNamed() {
	GinkgoHelper()
	for key, host := range o.separate {
		dir := o.hostNamed(host).dataDir
		places := slices.Concat(must(filepath.Glob(filepath.Join(filepath.Dir(o.backup), "etcd-*.db"))),
			must(filepath.Glob(filepath.Join(dir, "member.old-*"))), must(filepath.Glob(filepath.Join(dir, "etcd-drill", "before-restore-*"))))
		Expect(places).To(ContainElement(Satisfy(func(path string) bool {
			return holds(path, key) && strings.Contains(o.transcript.String(), filepath.Base(path))
		})), "no file that was named has %s", key)
	}
}
