package hostguard

import (
	"net/netip"
	"os"
	"testing"
	"time"
)

// These tests only judge commands. They never run them, and contact no address.

// refuses reports whether the stand-ins would refuse one of the commands in shell code.
func refuses(r Rule, code string) bool {
	var p program
	p.addShell(code, command{}, 0)
	for _, c := range p.commands {
		if r.check(c, true) != nil {
			return true
		}
	}
	return false
}

func TestOnlyTransfersReachOtherHosts(t *testing.T) {
	for code, want := range map[string]reach{
		"rsync -a a/ ./b:c": staysLocal,
		"ssh -V":            staysLocal,

		`ssh -qp 22 -oBatchMode=yes a -l root 'cd /b && sudo cat $(ls -t | head -1) 2>/dev/null'`: downloads,
		"ssh a tar -C /b -czf - .":                         downloads,
		"ssh a rsync --server --sender -e.Lsfx . /b":       downloads,
		"ssh a scp -f /b":                                  downloads,
		"systemctl show --property=Id -- etcd.service":     downloads,
		"ssh a -s sftp":                                    downloads,
		"scp -P 22 root@a:/var/lib/etcd/b.db .":            downloads,
		"rsync --exclude x -e 'ssh -p 22' a:/b /c":         downloads,
		"sftp -b - a <<END\nget b\nbye\nEND":               downloads,
		"kubectl -n x cp x/a:/b b":                         downloads,
		"kubectl exec a -c b -- sh -c 'gzip -c b'":         downloads,
		"docker exec -e A=b a etcdctl snapshot save /b.db": downloads,

		"ssh a 'mkdir -p b && cat >b/c.tmp && mv b/c.tmp b/c'": uploads,
		"ssh a tar -xf -":                    uploads,
		"ssh a dd of=b":                      uploads,
		"ssh a rsync --server -e.Lsfx . /b":  uploads,
		"ssh a scp -t /b":                    uploads,
		"scp b a:":                           uploads,
		"rsync b rsync://a/b --exclude c":    uploads,
		"sftp a <<END\nput b\nEND":           uploads,
		"kubectl cp b x/a:/b":                uploads,
		"docker container cp b a:/backups/b": uploads,

		"ssh a":                             controls,
		"ssh a true":                        controls,
		"ssh -N -L 1:b:2 a":                 controls,
		"ssh a 'cat b; reboot'":             controls,
		`ssh a 'cat $(reboot)'`:             controls,
		`ssh a '$tool b'`:                   controls,
		"ssh a 'cat b; ('":                  controls,
		"ssh a find /b -delete":             controls,
		"ssh a etcdctl del a":               controls,
		"ssh a mv /var/lib/etcd /b":         controls,
		"scp b a:/etc/kubernetes/b":         controls,
		"rsync --remove-source-files a:b .": controls,
		"sftp a <<END\n-rm b\nEND":          controls,
		"kubectl exec cat -- rm b":          controls,
		"kubectl delete pod get":            controls,
		"docker stop cp":                    controls,
		"sudo -n /bin/systemctl stop a":     controls,
	} {
		for role, most := range map[Role]reach{Runbook: downloads, Restore: downloads, Verify: downloads, Backup: uploads} {
			if got := refuses(Rule{Role: role}, code); got != (want > most) {
				t.Errorf("%s %q: got refused = %t", role, code, got)
			}
			if refuses(Rule{Role: role, Confirmed: true}, code) {
				t.Errorf("%s %q: refused despite the comment", role, code)
			}
		}
	}
}

func TestEtcdctlReachesOnlyTheTestsServers(t *testing.T) {
	t.Chdir(t.TempDir())
	began := time.Now().Add(-time.Hour)
	for name, created := range map[string]time.Time{"old": began.Add(-time.Hour), "new": time.Now()} {
		if err := os.WriteFile(name, nil, 0o600); err != nil || os.Chtimes(name, created, created) != nil {
			t.Fatal("cannot create", name)
		}
	}
	rule := Rule{
		Role:      Backup,
		Endpoints: []string{"https://192.0.2.1:1", "http://127.0.0.1:7"},
		Listening: []netip.AddrPort{
			netip.MustParseAddrPort(defaultEndpoint), netip.MustParseAddrPort("[::]:5"), netip.MustParseAddrPort("127.0.0.1:7"),
		},
		Began: began,
	}
	for code, want := range map[string]bool{
		"etcdctl compact 5":                                        true,
		"etcdctl -w json get version":                              true,
		"etcdctl put -- a --help":                                  true,
		"etcdctl --debug snapshot save restore":                    true,
		"etcdctl del a --endpoints=http://localhost:2379":          true,
		"etcdctl --endpoints 127.0.0.1:7,127.9.9.9:5 defrag":       true,
		"etcdctl --endpoints :2379 --endpoints 127.0.0.1:7 get a":  true,
		"etcdctl --endpoints 192.0.2.1:2 get a":                    true,
		"etcdctl --endpoints unix://old get a":                     true,
		"etcdctl --endpoints 127.0.0.1:7 make-mirror a.invalid:1":  true,
		"etcdctl --endpoints 127.0.0.1:7 -d a.invalid get a":       true,
		"ETCDCTL_ENDPOINTS=a.invalid:1 etcdctl get a":              true,
		"ETCDCTL_ENDPOINTS=127.0.0.1:7 sudo etcdctl get a":         true,
		"ETCDCTL_API=2 etcdctl -C http://a.invalid:1 rm a":         true,
		"ETCDCTL_ENDPOINTS=127.0.0.1:7 sudo -E etcdctl get a":      false,
		"sudo ETCDCTL_ENDPOINTS=127.0.0.1:7 etcdctl get a":         false,
		"etcdctl --endpoints 192.0.2.1:1,127.0.0.1:7 del a":        false,
		"etcdctl --endpoints 127.0.0.2:2379,localhost:6 del a":     false,
		"etcdctl --endpoints unix://new get a":                     false,
		"etcdctl --endpoints a.invalid:1 snapshot restore b":       false,
		"etcdctl -w table snapshot status b; etcdctl version":      false,
		"etcdctl defrag --data-dir b; etcdctl del --help; etcdctl": false,
	} {
		if got := refuses(rule, code); got != want {
			t.Errorf("%s: got refused = %t", code, got)
		}
	}
	if !refuses(Rule{ListeningUnknown: true}, "etcdctl --endpoints localhost:6 del a") {
		t.Error("a loopback address was accepted although the listeners are unknown")
	}
}
