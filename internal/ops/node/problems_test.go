package node

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// summarize returns the problems' kinds. An exclamation mark follows a certain one, and a question mark any other.
func summarize(problems []Problem) string {
	var kinds []string
	for _, p := range problems {
		kinds = append(kinds, string(p.Kind)+map[bool]string{true: "!", false: "?"}[p.Certain])
	}
	return strings.Join(slices.Compact(kinds), " ")
}

const (
	testPeerURL  = "http://127.0.0.1:2380"
	testSettings = "ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\nETCD_INITIAL_ADVERTISE_PEER_URLS=" + testPeerURL + "\n"
)

func TestUnitIsComparedWithThePlan(t *testing.T) {
	for name, c := range map[string]struct {
		settings string
		o        Options
		alone    bool
		want     string
		mentions string
	}{
		"nothing wrong":           {},
		"force-new-cluster":       {settings: "ETCD_FORCE_NEW_CLUSTER=1", want: "force-new-cluster!", mentions: "ETCD_FORCE_NEW_CLUSTER in "},
		"the same as a flag":      {settings: "DAEMON_ARGS=-force-new-cluster", want: "force-new-cluster!", mentions: "/etc/default/etcd"},
		"the same turned off":     {settings: "DAEMON_ARGS=--force-new-cluster=false"},
		"the same for one member": {settings: "ETCD_FORCE_NEW_CLUSTER=true", alone: true, want: "force-new-cluster?"},
		"a flag and a variable":   {settings: "DAEMON_ARGS=--name=h1", want: "flag!", mentions: "ETCD_NAME"},
		"a small quota":           {settings: "ETCD_QUOTA_BACKEND_BYTES=1000", want: "flag?"},
		"a different name":        {settings: "ETCD_NAME=h2", o: Options{Name: "h1"}, want: "name!", mentions: "ETCD_NAME in "},
		"a different WAL":         {settings: "ETCD_WAL_DIR=/wal", o: Options{WALDir: "/other"}, want: "directory!", mentions: "ETCD_WAL_DIR"},
		"an outdated advertised URL": {
			settings: "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://192.0.2.1:2380", want: "address?",
		},
		"a different port": {
			settings: "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:1\nETCD_LISTEN_PEER_URLS=http://127.0.0.1:1", want: "address!",
		},
		"a port forwarding":  {settings: "ETCD_LISTEN_PEER_URLS=http://127.0.0.1:1", want: "address?", mentions: "ETCD_LISTEN_PEER_URLS"},
		"a foreign listener": {settings: "ETCD_LISTEN_CLIENT_URLS=http://203.0.113.9:2379", want: "address!"},
		"the same member elsewhere": {
			o: Options{Name: "h1", DataDir: "/elsewhere"}, want: "directory!", mentions: "/var/lib/etcd/default",
		},
		"the same with units ignored": {o: Options{Name: "h1", DataDir: "/elsewhere", Unit: NoUnit}},
		"a second etcd": {
			settings: "ETCD_NAME=first\nETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:1\nETCD_FORCE_NEW_CLUSTER=true",
			o:        Options{Name: "h1", DataDir: "/elsewhere"},
		},
	} {
		c.o.Root = newSystemd(t, map[string]string{"/etc/default/etcd": testSettings + c.settings}, debianUnit("ActiveState=inactive"))
		m := discover(t, c.o)
		want := Expected{Name: "h1", PeerURLs: []string{testPeerURL}, HasPeers: !c.alone, DatabaseBytes: 20_000, Version: "3.4.23"}
		problems := append(m.CheckDirectories(false), m.Check(t.Context(), want)...)
		if got := summarize(problems); got != c.want || c.mentions != "" && !strings.Contains(problems[0].Text, c.mentions) {
			t.Errorf("%s: got %+v, want %q and a mention of %q", name, problems, c.want, c.mentions)
		}
	}
}

func TestForceNewClusterInAManifestOrItsCopy(t *testing.T) {
	forced := strings.Replace(etcdManifest, "    - --name=cp2\n", "    - --force-new-cluster\n    - --name=cp2\n", 1)
	for _, files := range []map[string]string{{etcdPath: forced}, {etcdPath: etcdManifest, etcdPath + ".bak": forced}} {
		m := discover(t, Options{Root: newRoot(t, files)})
		if got := summarize(m.Check(t.Context(), Expected{Name: "cp2", HasPeers: true})); m.Name != "cp2" || !strings.HasPrefix(got, "force") {
			t.Errorf("got %q for member %q", got, m.Name)
		}
	}
}

func TestParentOfTheDataDirectory(t *testing.T) {
	const db = "/member/snap/db"
	for name, c := range map[string]struct {
		files   map[string]string
		units   []string
		hasData bool
		want    string
	}{
		"a unit":                   {units: []string{debianUnit()}, want: "directory!"},
		"a unit that is not used":  {units: []string{debianUnit("ActiveState=inactive")}, want: "directory?"},
		"data one level down":      {files: map[string]string{"/var/lib/etcd/default" + db: ""}, want: "directory!"},
		"only a WAL is left":       {files: map[string]string{"/var/lib/etcd/a/b/member/wal/0-0.wal": ""}, want: "directory!"},
		"a wiped directory":        {files: map[string]string{"/var/lib/etcd/default.etcd/.keep": ""}, want: "directory?"},
		"a copy next to live data": {files: map[string]string{"/var/lib/etcd/copy" + db: ""}, hasData: true, want: "directory?"},
		"data kept for an undo":    {files: map[string]string{"/var/lib/etcd/etcd-drill/before-restore-1" + db: ""}},
	} {
		root := newSystemd(t, c.files, c.units...)
		m := discover(t, Options{Root: root, Name: "h1", DataDir: root + "/var/lib/etcd"})
		if got := m.CheckDirectories(c.hasData); summarize(got) != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}

func TestOwner(t *testing.T) {
	root := newSystemd(t, map[string]string{"/etc/default/etcd": testSettings, "/var/lib/etcd/default/member/x": ""}, debianUnit("User=etcd"))
	m := discover(t, Options{Root: root})
	if a := m.Account(); a == nil || a.UID != 990 || a.GID != 991 || a.CanUse(m.DataDir) || m.OwnerAdvice() != nil {
		t.Errorf("got account %+v and advice %q", a, m.OwnerAdvice())
	}
	if got := summarize(m.Check(t.Context(), Expected{Name: "h1", PeerURLs: []string{testPeerURL}})); got != "owner!" {
		t.Errorf("got %q for a directory that the user cannot reach", got)
	}
	write(t, root+"/sys/fs/selinux/enforce", "1")
	advice := strings.Join(discover(t, Options{Root: root, DataDir: m.DataDir, Unit: NoUnit}).OwnerAdvice(), " ")
	if !strings.Contains(advice, "chown -R") || !strings.Contains(advice, "restorecon") {
		t.Errorf("got %q without a known user", advice)
	}
}

// writeCertificate writes a self-signed certificate for 192.0.2.2 to stem.crt, and its key to stem.key.
func writeCertificate(t *testing.T, stem string, notAfter time.Time) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: notAfter, IPAddresses: []net.IP{net.ParseIP("192.0.2.2")}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	keyBytes, keyErr := x509.MarshalPKCS8PrivateKey(key)
	check(t, errors.Join(err, keyErr))
	write(t, stem+".crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
	write(t, stem+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyBytes})))
}

func TestCertificates(t *testing.T) {
	valid := time.Now().Add(24 * time.Hour)
	remove := func(pattern string) func(string) {
		return func(dir string) {
			paths, _ := filepath.Glob(dir + pattern)
			for _, path := range paths {
				check(t, os.Remove(path))
			}
		}
	}
	for name, c := range map[string]struct {
		spoil    func(dir string)
		want     string
		mentions []string
	}{
		"nothing wrong":           {spoil: func(string) {}},
		"only the health check's": {spoil: remove("healthcheck*")},
		"all but the CA removed": {
			remove("[sph]*"),
			"certificate! certificate?", []string{"certs etcd-server", "certs etcd-peer", "etcd-healthcheck-client"},
		},
		"an expired certificate": {
			func(dir string) { writeCertificate(t, dir+"peer", time.Now().Add(-time.Hour)) },
			"certificate!", []string{"expired at", "renew etcd-peer"},
		},
		"a key of another": {
			func(dir string) { check(t, os.Rename(dir+"healthcheck-client.key", dir+"server.key")) },
			"certificate!", []string{"server.key"},
		},
		"a peer from a foreign CA": {
			func(dir string) { writeCertificate(t, dir+"peer", valid) },
			"certificate?", []string{"peer.crt"},
		},
	} {
		root := newRoot(t, map[string]string{etcdPath: etcdManifest})
		dir := root + "/etc/kubernetes/pki/etcd/"
		for _, stem := range []string{"server", "peer", "healthcheck-client"} {
			writeCertificate(t, dir+stem, valid)
		}
		peer, err := os.ReadFile(dir + "peer.crt")
		check(t, err)
		write(t, dir+"ca.crt", string(peer))
		c.spoil(dir)
		m := discover(t, Options{Root: root})
		problems := m.Check(t.Context(), Expected{Name: m.Name, PeerURLs: m.PeerURLs, HasPeers: true})
		problems = append(problems, m.CheckPeerIdentity(m.PeerURLs)...)
		if got := summarize(problems); got != c.want {
			t.Errorf("%s: got %+v, want %q", name, problems, c.want)
		}
		for _, text := range c.mentions {
			if !slices.ContainsFunc(problems, func(p Problem) bool { return strings.Contains(p.Text, text) }) {
				t.Errorf("%s: got %+v, want a mention of %q", name, problems, text)
			}
		}
	}
}

func TestPeerCertificateIsComparedWithTheMemberList(t *testing.T) {
	root := newRoot(t, map[string]string{etcdPath: etcdManifest})
	dir := root + "/etc/kubernetes/pki/etcd/"
	writeCertificate(t, dir+"peer", time.Now().Add(time.Hour))
	check(t, os.Link(dir+"peer.crt", dir+"ca.crt"))
	m := discover(t, Options{Root: root})
	for listed, want := range map[string]string{"https://192.0.2.2:2380": "", "https://cp2.test:2380": "certificate?"} {
		if got := m.CheckPeerIdentity([]string{listed}); summarize(got) != want {
			t.Errorf("listed at %s: got %+v, want %q", listed, got, want)
		}
	}
}
