package runtimetest

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// testFiles checks that a node sees its own files rather than those of the previous node on the same disk, and that the files are removed
// when the site is closed.
func testFiles(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	_, err := f.site.NewNode(f.ctx, harness.NodeSpec{
		Name:  "invalid",
		Disk:  f.disk("invalid"),
		Files: map[string][]byte{"../ca.pem": nil},
	})
	wantError(t, "creating a node with a path as a file name", err)

	layout, err := harness.NewLayout(harness.StartOptions{TLS: true}.Places(f.site), 1, identity.FreshToken())
	must(t, err)
	security, err := harness.NewSecurity(f.run.ID())
	must(t, err)
	first := f.members(harness.ClusterSpec{Layout: layout, Security: security})[0]
	first.startAndWait()
	first.stop(harness.Terminate)
	first.startAndWait() // again with the same files
	first.stop(harness.Terminate)

	kept, err := first.cluster.Keep(first.Name())
	must(t, err)
	other, err := harness.NewSecurity(f.run.ID())
	must(t, err)
	second := f.members(harness.ClusterSpec{Layout: layout, Security: other, Kept: kept, Generation: 2})[0]
	second.startAndWait() // verified by a client of the new CA
	endpoint, err := second.Endpoint(f.ctx)
	must(t, err)
	oldClient, err := harness.Dial(endpoint.Client, first.cluster.Access().To(first.Name()))
	must(t, err)
	defer oldClient.Close() //nolint:errcheck // no requests are in flight
	ctx, cancel := context.WithTimeout(f.ctx, rejectionTimeout)
	defer cancel()
	_, err = oldClient.Get(ctx, "any")
	wantError(t, "a request from a client of the previous CA", err)

	must(t, f.site.Close(f.ctx, true))
	must(t, filepath.WalkDir(f.run.WorkDir(), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte("PRIVATE KEY")) {
			t.Errorf("%s still contains a private key after Close", path)
		}
		return err
	}))
}

// testExpiry checks that a certificate expires in a running member, and that both a renewal and a restart end that.
func testExpiry(t *testing.T, rt harness.Runtime) {
	f := newFixtureWith(t, rt, harness.RunConfig{Partitions: true})
	layout, err := harness.NewLayout(harness.StartOptions{TLS: true}.Places(f.site), 1, identity.FreshToken())
	must(t, err)
	security, err := harness.NewSecurity(f.run.ID())
	must(t, err)
	m := f.members(harness.ClusterSpec{Layout: layout, Security: security})[0]
	m.startAndWait()

	must(t, m.ExpireCertificate(f.ctx))
	must(t, m.ConfirmExpired(f.ctx))
	must(t, m.DropConnections(f.ctx))
	must(t, m.RenewCertificate(f.ctx))
	wantError(t, "confirming the expiry of a renewed certificate", m.ConfirmExpired(f.ctx))
	must(t, m.AwaitReady(f.ctx, m.cluster.ID(), time.Minute))

	must(t, m.ExpireCertificate(f.ctx))
	m.stop(harness.Kill)
	m.startAndWait()
}

// rejectionTimeout limits a request that is expected to fail, because gRPC keeps retrying a rejected handshake.
const rejectionTimeout = 300 * time.Millisecond
