package fetch

import (
	"bytes"
	"context"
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
	"github.com/etcd-drill/etcd-drill/harness/pki"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/internal/recoverytest"
)

func TestASnapshotIsTakenFromTheMemberThatItCostsLeast(t *testing.T) {
	leader := MemberStatus{Endpoint: "a", Name: "m1", Member: 1, Leader: 1, Applied: 50_000}
	follower := MemberStatus{Endpoint: "b", Name: "m2", Leader: 1, Applied: 49_900}
	ahead := MemberStatus{Endpoint: "c", Name: "m3", Leader: 1, Applied: 50_000}
	lagging := MemberStatus{Endpoint: "c", Name: "m3", Leader: 1, Applied: 10_000}
	learner := MemberStatus{Endpoint: "c", Name: "m3", Leader: 1, Learner: true, Applied: 50_000}
	ill := MemberStatus{Endpoint: "c", Name: "m3", Leader: 1, Errors: []string{"memberID:5 alarm:NOSPACE"}, Applied: 50_000}
	lost := MemberStatus{Endpoint: "c", Name: "m3", Applied: 49_000}
	mute := MemberStatus{Endpoint: "d", Fault: "ask d: no answer within 5s"}
	for name, c := range map[string]struct {
		all  []MemberStatus
		want string
	}{
		"a follower before the leader":      {[]MemberStatus{leader, follower}, "b"},
		"the follower that has the most":    {[]MemberStatus{leader, follower, ahead}, "c"},
		"no follower that lags":             {[]MemberStatus{leader, lagging}, "a"},
		"no learner":                        {[]MemberStatus{leader, learner}, "a"},
		"nobody with an alarm":              {[]MemberStatus{leader, ill}, "a"},
		"nobody who knows no leader":        {[]MemberStatus{leader, lost}, "a"},
		"whoever is left":                   {[]MemberStatus{lost, mute}, "c"},
		"the most advanced of what is left": {[]MemberStatus{lost, ill}, "c"},
		"one alone":                         {[]MemberStatus{leader}, "a"},
	} {
		if best, err := Choose(c.all); err != nil || best.Endpoint != c.want {
			t.Errorf("%s: %s, %v", name, best.Endpoint, err)
		}
	}
	if _, err := Choose([]MemberStatus{mute}); !errors.Is(err, ErrNoMember) {
		t.Error(err)
	}
}

func TestALivingMemberIsAskedAndSaved(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, layout := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 60)
	live := recoverytest.LookAt(t, ctx, server.Client)
	l := Living{Endpoints: server.Client.Endpoints(), RateBytes: 4 << 20}
	all, err := l.Survey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	best, err := Choose(all)
	if err != nil || best.Name != layout.Seats[0].Name || !best.leads() || best.Revision != live.Revision {
		t.Errorf("%+v, %v", best, err)
	}
	path := filepath.Join(t.TempDir(), "saved.db")
	if err := l.Save(ctx, best, path); err != nil {
		t.Fatal(err)
	}
	source, contents := sourceAndContents(t, path, recovery.SavedSnapshot)
	said := l.Hashes(ctx, all, source.RestorePoint)
	if len(said) != 1 || said[0].Fault != "" || said[0].HashKV != contents.HashKV || said[0].From != contents.CompactRevision {
		t.Errorf("%+v, offline %d above %d", said, contents.HashKV, contents.CompactRevision)
	}
	best.DBBytes, best.Cluster = hashLimit+1, 5
	said = l.Hashes(ctx, []MemberStatus{best, {Learner: true}, {Fault: "mute"}}, 5)
	if len(said) != 1 || !strings.Contains(said[0].Fault, "delay writes") {
		t.Errorf("%+v", said)
	}
	if err := l.Save(ctx, best, path+".2"); !errors.Is(err, harness.ErrForeignCluster) {
		t.Errorf("a snapshot of another cluster than was looked at: %v", err)
	}
	recoverytest.AssertEmpty(t, t.TempDir())
}

func TestAnIdleClusterHasTheHashOfItsSnapshotAfterACompaction(t *testing.T) {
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
	all, err := l.Survey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	said := l.Hashes(ctx, all, now.Header.Revision)
	if len(said) != 1 || said[0].Fault != "" || said[0].From != now.Header.Revision {
		t.Errorf("compacted at revision %d: got %+v", now.Header.Revision, said)
	}
}

func TestEndpointsOfTwoClustersAreRefused(t *testing.T) {
	ctx := recoverytest.Context(t)
	one, _ := recoverytest.StartSingle(t, ctx)
	other, _ := recoverytest.StartSingle(t, ctx)
	l := Living{Endpoints: append(one.Client.Endpoints(), other.Client.Endpoints()...)}
	if _, err := l.Survey(ctx); !errors.Is(err, ErrOtherCluster) {
		t.Error(err)
	}
	l.Endpoints = []string{one.Client.Endpoints()[0], "http://" + recoverytest.FreeAddress(t)}
	all, err := l.Survey(ctx)
	if err != nil || all[0].Fault != "" || !strings.Contains(all[1].Fault, ErrUnreachable.Error()) {
		t.Errorf("%+v, %v", all, err)
	}
	if _, err := (Living{}).Survey(ctx); !errors.Is(err, ErrNoMember) {
		t.Error(err)
	}
}

// mute takes connections and never says a word.
func mute(t *testing.T) string {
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

// guarded speaks TLS under this authority, and wants a certificate of a client.
func guarded(t *testing.T, authority *pki.Authority, host string) string {
	t.Helper()
	pair, err := authority.Member("m1", host)
	if err != nil {
		t.Fatal(err)
	}
	return guardedWith(t, authority, pair)
}

// guardedWith is guarded with this certificate.
func guardedWith(t *testing.T, authority *pki.Authority, pair pki.Pair) string {
	t.Helper()
	config, err := authority.ClientConfig(pair)
	if err != nil {
		t.Fatal(err)
	}
	config.ClientCAs, config.ClientAuth, config.NextProtos = config.RootCAs, tls.RequireAndVerifyClientCert, []string{"h2"}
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

// expired has a certificate issued in January 2000, where every bubble of synctest begins.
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

func TestWhatKeepsALivingClusterAwayIsSaidInOneLine(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	plain := strings.TrimPrefix(server.Client.Endpoints()[0], "http://")
	ours, theirs := newAuthority(t), newAuthority(t)
	good, stranger := clientOf(t, ours), clientOf(t, theirs)
	mixed := good.Clone()
	mixed.Certificates = stranger.Certificates
	nobody := good.Clone()
	nobody.Certificates = nil
	here, elsewhere := guarded(t, ours, "127.0.0.1"), guarded(t, ours, "elsewhere")
	late := guardedWith(t, ours, expired(t, func() (pki.Pair, error) { return ours.Member("m1", "127.0.0.1") }))
	old, err := ours.ClientConfig(expired(t, func() (pki.Pair, error) { return ours.Client("root") }))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		endpoint string
		tls      *tls.Config
		want     error
		says     string
	}{
		"nobody there":                  {"http://" + recoverytest.FreeAddress(t), nil, ErrUnreachable, "check the endpoint"},
		"nobody there, TLS":             {"https://" + recoverytest.FreeAddress(t), good, ErrUnreachable, "check the endpoint"},
		"no word":                       {"http://" + mute(t), nil, ErrUnreachable, "within 5s"},
		"one of two runs":               {"http://" + recoverytest.FreeAddress(t) + ",http://" + mute(t), nil, ErrUnreachable, "within 5s"},
		"no word, TLS":                  {"https://" + mute(t), good, ErrUnreachable, "when it has a leader"},
		"an expired member":             {"https://" + late, good, ErrUntrusted, "expired"},
		"an expired client":             {"https://" + here, old, ErrUnwelcome, "expired"},
		"another authority":             {"https://" + here, stranger, ErrUntrusted, "name the CA of the cluster: --cacert"},
		"no authority":                  {"https://" + here, nil, ErrUntrusted, "name the CA of the cluster: --cacert"},
		"another host":                  {"https://" + elsewhere, good, ErrUntrusted, "127.0.0.1"},
		"a client of another authority": {"https://" + here, mixed, ErrUnwelcome, "check --cert and --key"},
		"a client without certificate":  {"https://" + here, nobody, ErrUnwelcome, "check --cert and --key"},
		"TLS where there is none":       {"https://" + plain, good, ErrUnreachable, "write http:// instead"},
		"no TLS where there is":         {"http://" + here, nil, ErrUnreachable, "it uses TLS; write https://"},
		"no host of this name":          {"https://nobody.invalid:2379", good, ErrUnreachable, "nobody.invalid"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := Living{Endpoints: strings.Split(c.endpoint, ","), TLS: c.tls}.Survey(ctx)
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got %v", err)
			}
			t.Log(err)
		})
	}
}

func TestWhomALivingClusterRefuses(t *testing.T) {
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
		login harness.Login
		want  error
		says  string
	}{
		"nobody":         {harness.Login{}, ErrLogin, "authentication is enabled; use --user"},
		"wrong password": {harness.Login{User: "root", Password: "secret-guess"}, ErrLogin, "wrong name or password of user root"},
		"wrong name":     {harness.Login{User: "toor", Password: "secret-guess"}, ErrLogin, "wrong name or password of user toor"},
		"not root":       {harness.Login{User: "reader", Password: "secret-of-reader"}, ErrLogin, "only a user with the role root"},
		"root":           {harness.Login{User: "root", Password: "secret-of-root"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := Living{Endpoints: server.Client.Endpoints(), Login: c.login}
			all, err := l.Survey(ctx)
			if err == nil {
				err = l.Save(ctx, all[0], filepath.Join(t.TempDir(), "saved.db"))
			}
			if !errors.Is(err, c.want) || (err == nil) != (c.want == nil) || err != nil && !strings.Contains(err.Error(), c.says) {
				t.Fatalf("got %v", err)
			}
			if err != nil && strings.Contains(err.Error(), "secret-") {
				t.Errorf("the password is told: %v", err)
			}
			t.Log(err)
		})
	}
}

func TestAThrottledStreamIsTheSameAndEndsWithItsContext(t *testing.T) {
	data := bytes.Repeat([]byte("0123456789"), 10_000)
	ctx, cancel := context.WithCancel(t.Context())
	got, err := io.ReadAll(throttled(ctx, bytes.NewReader(data), 1<<30))
	if err != nil || !bytes.Equal(got, data) {
		t.Errorf("%d of %d bytes, %v", len(got), len(data), err)
	}
	slow := throttled(ctx, bytes.NewReader(data), 1)
	if n, err := slow.Read(make([]byte, len(data))); err != nil || n > MinRate {
		t.Errorf("%d bytes at once, %v", n, err)
	}
	cancel()
	if _, err := io.ReadAll(slow); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestAPasswordIsSaidToNeedAQuorum(t *testing.T) {
	t.Parallel()
	l := Living{Endpoints: []string{"http://" + mute(t)}, Login: harness.Login{User: "root", Password: "secret"}}
	if _, err := l.Survey(t.Context()); err == nil || !strings.Contains(err.Error(), "a login with a password needs a quorum") {
		t.Error(err)
	}
}
