package hostguard

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// These tests only judge commands. They never run them, and contact no address.

// refuses reports whether the stand-ins would refuse one of the commands in shell code.
func refuses(r Rule, code string) bool {
	var p program
	p.addShell(code, command{}, 0)
	for _, c := range p.commands {
		if r.check(c) != nil {
			return true
		}
	}
	return false
}

//nolint:funlen // a single table of cases
func TestOnlyDownloadsReachOtherHosts(t *testing.T) {
	for code, want := range map[string]reach{
		"rsync -a a/ ./b:c": staysLocal,
		`t=$(mktemp -d); rsync --remove-source-files a "$t/b"; rsync "$t/b" "$DRILL_STORE"`: staysLocal,
		"ssh -V": staysLocal,

		`ssh -qp 22 -oBatchMode=yes a -l root 'cd /b && sudo cat $(ls -t | head -1) 2>/dev/null'`: downloads,
		"ssh a tar -C /b -czf - .":                              downloads,
		"ssh a rsync --server --sender -e.Lsfx . /b":            downloads,
		"ssh a scp -f /b":                                       downloads,
		"systemctl show --property=Id -- etcd.service":          downloads,
		"scp -P 22 root@a:/var/lib/etcd/b.db .":                 downloads,
		"rsync --exclude x -e 'ssh -p 22' a:/b /c":              downloads,
		"sftp -b - a <<END\nget b\nbye\nEND":                    downloads,
		"kubectl -n x cp x/a:/b b":                              downloads,
		"kubectl exec a -c b -- sh -c 'gzip -c b'":              downloads,
		"docker exec -e A=b a cat /b.db":                        downloads,
		"kubectl get pods -l app=etcd -o name":                  downloads,
		"scp -q -o StrictHostKeyChecking=no -i key a:b $dir":    downloads,
		"rsync -avzP --delete --rsync-path='sudo rsync' a:b/ c": downloads,
		"ssh a 'find /b -name -delete -mtime -1 | sort -r'":     downloads,
		"ssh a tar czf - b":                                     downloads,
		"sftp a:b c":                                            downloads,

		"ssh a -s sftp":        transfers,
		"ssh a borg serve":     transfers,
		"aws s3 cp s3://a/b .": transfers,
		"rclone sync . a:b":    transfers,

		"rsync -a --delete b/ a:b/":                               changes,
		"rsync --remove-sent-files a:b .":                         changes,
		"rsync --remove-s a:b .":                                  changes,
		"rsync -M--remove-source-files a:b .":                     changes,
		"rsync --rsync-path='rm b; rsync' a:b .":                  changes,
		"rsync -e 'ssh -o RemoteCommand=reboot' a:b .":            changes,
		"rsync b a:b --max-alloc 1G":                              changes,
		"rsync b $destination":                                    changes,
		"scp -S ./tunnel a:b .":                                   changes,
		"scp -o ProxyCommand=reboot -o Port=1 a:b .":              changes,
		"ssh -R 1:b:2 a cat b":                                    changes,
		"ssh a tar -cf /b.tar c":                                  changes,
		"ssh a tar -c --remove-files b":                           changes,
		"ssh a zstd -c --rm b":                                    changes,
		"ssh a 'ls | sort -o b'":                                  changes,
		"ssh a 'date 010100002000; ls'":                           changes,
		"ssh a 'cat b >&c'":                                       changes,
		"ssh a find /b -fprint c":                                 changes,
		"ssh a rsync --server --sender --remove-source-files . b": changes,
		"docker exec a etcdctl snapshot save /b.db":               changes,
		"kubectl --as-uid get delete pod a":                       changes,
		"sftp a <<END\n!reboot\nEND":                              changes,
		"sftp -b - a":                                             changes,

		"ssh a 'mkdir -p b && cat >b/c.tmp && mv b/c.tmp b/c'": changes,
		"ssh a tar -xf -":                    changes,
		"ssh a dd of=b":                      changes,
		"ssh a rsync --server -e.Lsfx . /b":  changes,
		"ssh a scp -t /b":                    changes,
		"scp b a:":                           changes,
		"rsync b rsync://a/b --exclude c":    changes,
		"sftp a <<END\nput b\nEND":           changes,
		"kubectl cp b x/a:/b":                changes,
		"docker container cp b a:/backups/b": changes,

		"ssh a":                             changes,
		"ssh a true":                        changes,
		"ssh -N -L 1:b:2 a":                 changes,
		"ssh a 'cat b; reboot'":             changes,
		`ssh a 'cat $(reboot)'`:             changes,
		`ssh a '$tool b'`:                   changes,
		"ssh a 'cat b; ('":                  changes,
		"ssh a find /b -delete":             changes,
		"ssh a etcdctl del a":               changes,
		"ssh a mv /var/lib/etcd /b":         changes,
		"scp b a:/etc/kubernetes/b":         changes,
		"rsync --remove-source-files a:b .": changes,
		"sftp a <<END\n-rm b\nEND":          changes,
		"kubectl exec cat -- rm b":          changes,
		"kubectl delete pod get":            changes,
		"docker stop cp":                    changes,
		"sudo -n /bin/systemctl stop a":     changes,
	} {
		for role, most := range map[Role]reach{Runbook: transfers, Restore: transfers, Verify: transfers, Backup: downloads} {
			if got := refuses(Rule{Role: role}, code); got != (want > most) {
				t.Errorf("%s %q: got refused = %t", role, code, got)
			}
			if refuses(Rule{Role: role, Permit: Permit{General: true}}, code) {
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

func TestCommentLiftsOnlyWhatItNames(t *testing.T) {
	for rest, want := range map[string]string{
		"":                    "aws scp ssh sudo",
		" (only in a VM)":     "aws scp ssh sudo",
		" scp to the staging": "aws scp ssh sudo",
		" scp aws\r":          "aws scp",
		": scp, etcdctl":      "etcdctl scp",
		" sudo":               "sudo",
	} {
		var permit Permit
		permit.addComment("# " + allowMarker + rest)
		allowed := slices.DeleteFunc([]string{"aws", "etcdctl", "scp", "ssh", "sudo"}, func(tool string) bool { return !permit.allows(tool) })
		if got := strings.Join(allowed, " "); got != want {
			t.Errorf("%q permits %s, want %s", rest, got, want)
		}
	}
}
