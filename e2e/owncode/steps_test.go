//go:build e2e

package owncode_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// step is one action of a recovery that is made of steps.
type step string

const (
	olderFile step = "older-file" // restore an earlier state instead of the backup
	otherFile step = "other-file" // restore a different cluster's data
	bump      step = "bump"

	testKey    step = "test-key" // put a new key and delete it
	newKey     step = "new-key"
	sameValue  step = "same-value" // put a restored key again
	overwrite  step = "overwrite"
	deleteKeys step = "delete"
	compact    step = "compact"
	defragment step = "defragment"
)

// procedure is a recovery that is made of steps. Its JSON form is the code of a row.
type procedure struct {
	// Private runs on temporary members, before the real restore. Running follows on the started cluster, if the entry point has one.
	Private, Running []step
	// Tools has etcd and etcdutl, and Dir holds the temporary members.
	Tools, Dir string
}

func (p procedure) code() string { return string(must(json.Marshal(p))) }

// restoreFor returns the function for the code of a row.
func restoreFor(code string) func(context.Context, request) error {
	var p procedure
	if json.Unmarshal([]byte(code), &p) != nil {
		return restores()[code]
	}
	return func(ctx context.Context, r request) error {
		if r.Name == "" { // a script has started the members
			useCluster(ctx, p.Running)
			return nil
		}
		if r.Name == "m1" {
			p.prepare(ctx, snapshotIn(r.Backup))
		}
		return p.restore(ctx, r, len(p.Private) > 0 && p.Private[len(p.Private)-1] == bump)
	}
}

// file returns the path of the snapshot that the next restore reads.
func (p procedure) file() string { return snapshotIn(p.Dir) }

// prepare applies the private steps to a copy of the backup, except for a bump at their end.
func (p procedure) prepare(ctx context.Context, backup string) {
	must(0, os.WriteFile(p.file(), must(os.ReadFile(backup)), 0o600))
	steps := p.Private
	switch {
	case slices.Contains(steps, olderFile):
		db := must(bolt.Open(p.file(), 0o600, nil))
		must(0, errors.Join(db.Update(dropLaterRevisions), db.Close()))
		steps = steps[1:]
	case slices.Contains(steps, otherFile):
		p.runMember(ctx, must(os.MkdirTemp(p.Dir, "")), func(client *clientv3.Client) { must(client.Put(ctx, "/app/other", "x")) })
		steps = steps[1:]
	}
	before, after := cutAt(steps, bump)
	for i, part := range [][]step{before, after} {
		if len(part) == 0 {
			continue
		}
		const peer = "http://127.0.0.1:1" // nothing connects to the only member
		r := request{DataDir: must(os.MkdirTemp(p.Dir, "")), Name: "t", PeerURL: peer, InitialCluster: "t=" + peer, Token: "private"}
		must(0, p.restore(ctx, r, i > 0))
		p.runMember(ctx, r.DataDir, func(client *clientv3.Client) { apply(ctx, client, part) })
	}
}

// cutAt returns the steps before and after the separator, which occurs at most once.
func cutAt(steps []step, separator step) (before, after []step) {
	if i := slices.Index(steps, separator); i >= 0 {
		return steps[:i], steps[i+1:]
	}
	return steps, nil
}

func (p procedure) restore(ctx context.Context, r request, bumps bool) error {
	cmd := exec.CommandContext(ctx, filepath.Join(p.Tools, "etcdutl"), "snapshot", "restore", p.file(), "--skip-hash-check",
		"--data-dir", r.DataDir, "--name", r.Name, "--initial-advertise-peer-urls", r.PeerURL,
		"--initial-cluster", r.InitialCluster, "--initial-cluster-token", r.Token)
	if bumps {
		cmd.Args = append(cmd.Args, "--bump-revision", "1000000", "--mark-compacted")
	}
	if output, err := cmd.CombinedOutput(); err != nil {
		return errors.Join(err, errors.New(string(output)))
	}
	return nil
}

// runMember runs a temporary member on the directory, and replaces the file with its snapshot.
func (p procedure) runMember(ctx context.Context, dir string, use func(*clientv3.Client)) {
	ctx, stop := context.WithCancelCause(ctx)
	url := "http://" + must(loopback.FreeAddress(ctx))
	member := exec.CommandContext(ctx, filepath.Join(p.Tools, "etcd"), "--name", "t", "--data-dir", dir,
		"--heartbeat-interval", "10", "--election-timeout", "100",
		"--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", "http://127.0.0.1:0")
	member.Env = []string{"ETCD_UNSAFE_NO_FSYNC=true"}
	must(0, member.Start())
	exited := make(chan struct{})
	go func() {
		stop(member.Wait()) // a member that fails to start ends the wait for it
		close(exited)
	}()
	defer func() {
		stop(nil)
		<-exited
	}()
	client := awaitClient(ctx, url, nil)
	defer client.Close() //nolint:errcheck // every request has completed
	use(client)
	must(0, save(ctx, clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()}, p.Dir))
}

// awaitClient returns a client once the member serves linearizable reads.
func awaitClient(ctx context.Context, url string, config *tls.Config) *clientv3.Client {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{url}, TLS: config, Logger: zap.NewNop()}))
	must(client.Get(ctx, "ready"))
	return client
}

// useCluster applies the steps to the first member in DRILL_ENDPOINTS.
func useCluster(ctx context.Context, steps []step) {
	var config *tls.Config
	if ca := os.Getenv("DRILL_CACERT"); ca != "" {
		config = must(transport.TLSInfo{TrustedCAFile: ca, CertFile: os.Getenv("DRILL_CERT"), KeyFile: os.Getenv("DRILL_KEY")}.ClientConfig())
	}
	url, _, _ := strings.Cut(os.Getenv("DRILL_ENDPOINTS"), ",")
	client := awaitClient(ctx, url, config)
	defer client.Close() //nolint:errcheck // every request has completed
	apply(ctx, client, steps)
}

func apply(ctx context.Context, client *clientv3.Client, steps []step) {
	for _, s := range steps {
		switch s {
		case testKey:
			must(client.Put(ctx, "/test/temporary", "ok"))
			must(client.Delete(ctx, "/test/temporary"))
		case newKey:
			must(client.Put(ctx, "/test/health", "ok"))
		case compact:
			_, err := client.Compact(ctx, must(client.Get(ctx, "any")).Header.Revision, clientv3.WithCompactPhysical())
			if !errors.Is(err, rpctypes.ErrCompacted) {
				must(0, err)
			}
		case defragment:
			must(client.Defragment(ctx, client.Endpoints()[0]))
		default:
			must(client.Txn(ctx).Then(changesOf(s, oldestKeys(ctx, client))...).Commit())
		}
	}
}

// oldestKeys returns up to three restored keys that have no lease and that no script has written. Deleting all of them at once is nothing
// that the workload may have done next.
func oldestKeys(ctx context.Context, client *clientv3.Client) []*mvccpb.KeyValue {
	keys := must(client.Get(ctx, "/", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend))).Kvs
	keys = slices.DeleteFunc(keys, func(kv *mvccpb.KeyValue) bool { return kv.Lease != 0 || strings.HasPrefix(string(kv.Key), "/test/") })
	return keys[:min(len(keys), 3)]
}

func changesOf(s step, keys []*mvccpb.KeyValue) (changes []clientv3.Op) {
	for _, kv := range keys {
		switch s {
		case deleteKeys:
			changes = append(changes, clientv3.OpDelete(string(kv.Key)))
		case overwrite:
			changes = append(changes, clientv3.OpPut(string(kv.Key), "overwritten"))
		default:
			changes = append(changes, clientv3.OpPut(string(kv.Key), string(kv.Value)))
		}
	}
	return changes
}
