//go:build e2e

package e2e

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
)

func (n *ownNode) isRunning() bool { return n.running != nil && n.running.ExitCode() < 0 }

// expectDataOf checks that etcd is not blocked, and that the member's files belong to the plan's cluster. It does not read the journal.
func (n *ownNode) expectDataOf(plan, walDir string) {
	GinkgoHelper()
	id := identity.ComputeMemberID([]string{n.peerURL}, identity.Token("drill-"+plan))
	layout := datadir.Layout{DataDir: n.dataDir, WALDir: walDir}
	Expect(filepath.Join(n.dataDir, "proxy")).NotTo(BeAnExistingFile())
	owner, _ := layout.WALOwner()
	Expect(identity.MemberID(owner)).To(Equal(id), "the owner of the WAL")
	if n.isRunning() {
		return // the database is locked
	}
	db := must(bbolt.Open(layout.DB(), 0o600, &bbolt.Options{ReadOnly: true}))
	defer db.Close() //nolint:errcheck // read-only
	Expect(db.View(func(tx *bbolt.Tx) error {
		if tx.Bucket([]byte("members")).Get([]byte(id.String())) == nil {
			return errors.New("the database does not list the plan's member")
		}
		if key, _ := tx.Bucket([]byte("key")).Cursor().First(); key == nil {
			return errors.New("the database has no keys")
		}
		return nil
	})).To(Succeed())
}

// expectNothingDeleted checks that the kept databases and WAL segments survive an action, and optionally the live ones too.
func (o *operator) expectNothingDeleted(n *ownNode, includeLive bool, action func()) {
	GinkgoHelper()
	var files []*os.File
	Expect(filepath.WalkDir(n.home, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // a running etcd has removed one of its own files
		}
		isData := entry.Name() == "db" || filepath.Ext(path) == ".wal" && !strings.Contains(entry.Name(), "guard")
		relative := strings.TrimPrefix(path, n.home)
		if isData && (strings.Contains(relative, "/before-") || includeLive && !strings.Contains(relative, "/etcd-drill/")) {
			files = append(files, must(os.Open(path)))
		}
		return nil
	})).To(Succeed())
	action()
	for _, file := range files {
		Expect(must(file.Stat()).Sys().(*syscall.Stat_t).Nlink).NotTo(BeZero(), "%s was deleted", file.Name())
		Expect(file.Close()).To(Succeed())
	}
}

// start starts a member unless it is running, and waits until it responds to its peers or exits.
func (o *operator) start(ctx context.Context, n *ownNode, state string) {
	GinkgoHelper()
	if n.isRunning() {
		return
	}
	o.expectNothingDeleted(n, false, func() {
		flags := n.flags
		n.flags = append(n.flags, "--initial-cluster-state="+state)
		n.start()
		n.flags = flags
		client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
		Eventually(ctx, func() error {
			if !n.isRunning() {
				return nil
			}
			response, err := client.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, n.peerURL+"/members", nil)))
			if err != nil {
				return err
			}
			return response.Body.Close()
		}).WithPolling(20 * time.Millisecond).Should(Succeed())
	})
}

// write makes one attempt to write a key through a member.
func (o *operator) write(ctx context.Context, n *ownNode) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	client, err := harness.DialContext(ctx, n.clientURL, harness.Access{Direct: true})
	if err != nil {
		return err
	}
	_, err = client.Put(ctx, "written through "+n.name, time.Now().String())
	return errors.Join(err, client.Close())
}

// expectVerifiedCluster starts all members, and checks that they serve the backup and agree on all later writes.
func (o *operator) expectVerifiedCluster(ctx context.Context) {
	GinkgoHelper()
	By("verifying the cluster")
	for _, n := range o.cluster {
		o.start(ctx, n, "new")
	}
	Eventually(ctx, func() error {
		for _, n := range o.cluster {
			if !n.isRunning() {
				return StopTrying(n.name + " has exited")
			}
			if err := o.write(ctx, n); err != nil {
				return err
			}
		}
		return nil
	}).Should(Succeed())
	a := o.cluster[0]
	revision := o.cluster.expectKeys(ctx, "before", "written through a", "written through b", "written through c")
	want := must(a.client(ctx).Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))).Kvs
	for _, n := range o.cluster[1:] {
		Expect(must(n.client(ctx).Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))).Kvs).To(Equal(want), "keys of %s", n.name)
	}
	a.run("check", o.backup, "--restored", a.clientURL).expectExit(ctx, 0)
}
