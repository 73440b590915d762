//go:build integration

package fetch

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/sys/pki"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestSurveySaveAndHashes(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, layout := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 60)
	live := recoverytest.ReadView(t, ctx, server.Client)
	l := Living{Endpoints: server.Client.Endpoints(), RateBytes: 4 << 20}
	members, err := l.Survey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	best, err := Choose(members)
	if err != nil || best.Name != layout.Seats[0].Name || !best.isLeader() || best.Revision != live.Revision {
		t.Errorf("got %+v, %v; want the leader at revision %d", best, err, live.Revision)
	}
	path := filepath.Join(t.TempDir(), "saved.db")
	if err := l.Save(ctx, best, path); err != nil {
		t.Fatal(err)
	}
	source, contents := sourceAndContents(t, path, recovery.SavedSnapshot)
	hashes := l.Hashes(ctx, members, source.RestorePoint)
	if len(hashes) != 1 || hashes[0].Fault != "" || hashes[0].HashKV != contents.HashKV || hashes[0].From != contents.CompactRevision {
		t.Errorf("got %+v, want hash %d from compaction revision %d", hashes, contents.HashKV, contents.CompactRevision)
	}
	best.DBBytes = MaxHashedBytes + 1
	best.Cluster = 5
	hashes = l.Hashes(ctx, []MemberStatus{best, {Learner: true}, {Fault: "mute"}}, 5)
	if len(hashes) != 1 || !strings.Contains(hashes[0].Fault, "delay writes") {
		t.Errorf("got %+v, want one result that skips the large database", hashes)
	}
	dir := t.TempDir()
	if err := l.Save(ctx, best, filepath.Join(dir, "foreign.db")); !errors.Is(err, harness.ErrForeignCluster) {
		t.Errorf("got %v, want ErrForeignCluster", err)
	}
	recoverytest.AssertEmpty(t, dir)
}

func TestHashesAtCompactionRevision(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 20)
	l := Living{Endpoints: server.Client.Endpoints()}
	now, err := server.Client.Get(ctx, "k")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := server.Client.Compact(ctx, now.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
	members, err := l.Survey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	hashes := l.Hashes(ctx, members, now.Header.Revision)
	if len(hashes) != 1 || hashes[0].Fault != "" || hashes[0].From != now.Header.Revision {
		t.Errorf("got %+v, want one hash from compaction revision %d", hashes, now.Header.Revision)
	}
	if hashes = l.Hashes(ctx, members, now.Header.Revision-1); len(hashes) != 1 || !hashes[0].Compacted {
		t.Errorf("got %+v, want a result that says that the revision has been compacted", hashes)
	}
}

func TestEndpointsOfTwoClustersAreRefused(t *testing.T) {
	ctx := recoverytest.Context(t)
	one, _ := recoverytest.StartSingle(t, ctx)
	other, _ := recoverytest.StartSingle(t, ctx)
	l := Living{Endpoints: append(one.Client.Endpoints(), other.Client.Endpoints()...)}
	if _, err := l.Survey(ctx); !errors.Is(err, ErrOtherCluster) {
		t.Errorf("got %v, want ErrOtherCluster", err)
	}
	l.Endpoints = []string{one.Client.Endpoints()[0], "http://" + recoverytest.FreeAddress(t)}
	members, err := l.Survey(ctx)
	if err != nil || members[0].Fault != "" || !strings.Contains(members[1].Fault, ErrUnreachable.Error()) {
		t.Errorf("got %+v, %v; want only the second endpoint to be unreachable", members, err)
	}
	if _, err := (Living{}).Survey(ctx); !errors.Is(err, ErrNoMember) {
		t.Errorf("got %v, want ErrNoMember", err)
	}
}

// listenTLS starts a TLS server with a certificate for host. The server requires a client certificate from the same CA.
func listenTLS(t *testing.T, authority *pki.Authority, host string) string {
	t.Helper()
	pair, err := authority.Member("m1", host)
	if err != nil {
		t.Fatal(err)
	}
	return listenTLSWith(t, authority, pair)
}

// listenTLSWith is like listenTLS, but uses the given certificate.
func listenTLSWith(t *testing.T, authority *pki.Authority, pair pki.Pair) string {
	t.Helper()
	config, err := authority.ClientConfig(pair)
	if err != nil {
		t.Fatal(err)
	}
	config.ClientCAs = config.RootCAs
	config.ClientAuth = tls.RequireAndVerifyClientCert
	config.NextProtos = []string{"h2"}

	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(io.Discard, conn); _ = conn.Close() }()
		}
	}()
	return listener.Addr().String()
}

// clientOf returns a client configuration that trusts the authority and presents a certificate issued by it.
func clientOf(t *testing.T, authority *pki.Authority) *tls.Config {
	t.Helper()
	pair, err := authority.Client("root")
	if err != nil {
		t.Fatal(err)
	}
	config, err := authority.ClientConfig(pair)
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// expired issues a certificate in a synctest bubble, whose clock starts in January 2000.
func expired(t *testing.T, issue func() (pki.Pair, error)) (pair pki.Pair) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if pair, err = issue(); err != nil {
			t.Fatal(err)
		}
	})
	return pair
}

func newAuthority(t *testing.T) *pki.Authority {
	t.Helper()
	authority, err := pki.NewAuthority("test")
	if err != nil {
		t.Fatal(err)
	}
	return authority
}

func TestSurveyExplainsConnectionErrors(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	plain := strings.TrimPrefix(server.Client.Endpoints()[0], "http://")
	ours := newAuthority(t)
	good := clientOf(t, ours)
	foreign := clientOf(t, newAuthority(t))
	foreignCert := good.Clone() // trusts the server, but presents a certificate from a different CA
	foreignCert.Certificates = foreign.Certificates
	anonymous := good.Clone()
	anonymous.Certificates = nil
	closedAndSilent := "http://" + recoverytest.FreeAddress(t) + ",http://" + listenSilently(t)
	validServer := listenTLS(t, ours, "127.0.0.1")
	wrongHostServer := listenTLS(t, ours, "elsewhere")
	expiredServer := listenTLSWith(t, ours, expired(t, func() (pki.Pair, error) { return ours.Member("m1", "127.0.0.1") }))
	expiredClient, err := ours.ClientConfig(expired(t, func() (pki.Pair, error) { return ours.Client("root") }))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		endpoint string
		tls      *tls.Config
		want     error
		contains string
	}{
		"closed port":                {"http://" + recoverytest.FreeAddress(t), nil, ErrUnreachable, "check the endpoint"},
		"closed port, TLS":           {"https://" + recoverytest.FreeAddress(t), good, ErrUnreachable, "check the endpoint"},
		"no response":                {"http://" + listenSilently(t), nil, ErrUnreachable, "within 5s"},
		"one closed, one silent":     {closedAndSilent, nil, ErrUnreachable, "within 5s"},
		"no response, TLS":           {"https://" + listenSilently(t), good, ErrUnreachable, "cluster has a leader"},
		"expired server certificate": {"https://" + expiredServer, good, ErrUntrusted, "expired"},
		"expired client certificate": {"https://" + validServer, expiredClient, ErrUnwelcome, "expired"},
		"a different CA":             {"https://" + validServer, foreign, ErrUntrusted, "--cacert"},
		"no CA":                      {"https://" + validServer, nil, ErrUntrusted, "--cacert"},
		"a different host":           {"https://" + wrongHostServer, good, ErrUntrusted, "127.0.0.1"},
		"client from a different CA": {"https://" + validServer, foreignCert, ErrUnwelcome, "check --cert and --key"},
		"no client certificate":      {"https://" + validServer, anonymous, ErrUnwelcome, "check --cert and --key"},
		"https to a plain server":    {"https://" + plain, good, ErrUnreachable, "use http:// instead"},
		"http to a TLS server":       {"http://" + validServer, nil, ErrUnreachable, "use https:// instead"},
		"unknown host":               {"https://nobody.onion:2379", good, ErrUnreachable, "nobody.onion"}, // Go sends no query for this domain
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := Living{Endpoints: strings.Split(c.endpoint, ","), TLS: c.tls}.Survey(ctx)
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.contains) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got %v, want one line that wraps %q and contains %q", err, c.want, c.contains)
			}
			t.Log(err)
		})
	}
}

func TestLoginErrors(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	for _, user := range []string{"root", "reader"} {
		if _, err := server.Client.UserAdd(ctx, user, "secret-of-"+user); err != nil {
			t.Fatal(err)
		}
	}
	_, err := server.Client.UserGrantRole(ctx, "root", "root")
	if err == nil {
		_, err = server.Client.AuthEnable(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		login    harness.Login
		want     error
		contains string
	}{
		"anonymous":      {harness.Login{}, ErrLogin, "authentication is enabled; use --user"},
		"wrong password": {harness.Login{User: "root", Password: "secret-guess"}, ErrLogin, "wrong user name or password for user root"},
		"wrong name":     {harness.Login{User: "toor", Password: "secret-guess"}, ErrLogin, "wrong user name or password for user toor"},
		"not root":       {harness.Login{User: "reader", Password: "secret-of-reader"}, ErrLogin, "the root role"},
		"root":           {harness.Login{User: "root", Password: "secret-of-root"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := Living{Endpoints: server.Client.Endpoints(), Login: c.login}
			members, err := l.Survey(ctx)
			if err == nil {
				err = l.Save(ctx, members[0], filepath.Join(t.TempDir(), "saved.db"))
			}
			if !errors.Is(err, c.want) || (err == nil) != (c.want == nil) || err != nil && !strings.Contains(err.Error(), c.contains) {
				t.Fatalf("got %v, want %v with %q", err, c.want, c.contains)
			}
			if err != nil && strings.Contains(err.Error(), "secret-") {
				t.Errorf("the error contains the password: %v", err)
			}
			t.Log(err)
		})
	}
}

// listenSilently accepts connections but never responds. It returns its address.
func listenSilently(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { _ = conn.Close() })
		}
	}()
	return listener.Addr().String()
}

func TestPasswordLoginWithoutQuorum(t *testing.T) {
	t.Parallel()
	l := Living{Endpoints: []string{"http://" + listenSilently(t)}, Login: harness.Login{User: "root", Password: "secret"}}
	if _, err := l.Survey(t.Context()); !errors.Is(err, harness.ErrNoLogin) {
		t.Errorf("got %v, want ErrNoLogin", err)
	}
}
