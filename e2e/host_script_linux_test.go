//go:build e2e

package e2e

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// hostWithOwnEtcd turns private mount, network and PID namespaces into a host with its own etcd unit, and defines functions that hand
// scripts to etcd-drill. The scripts would destroy that etcd, so they exist only in the private /run.
const hostWithOwnEtcd = `set -eu
for dir in /var/lib /etc/systemd /run; do mount -t tmpfs none $dir; done
ip link set lo up
mkdir -p /etc/systemd/system /run/bin /run/work
cd /run/work
printf '[Service]\nExecStart=/usr/local/bin/etcd --name own --data-dir /var/lib/etcd\n' >/etc/systemd/system/etcd.service
etcd --name own --data-dir /var/lib/etcd >etcd.log 2>&1 &
printf '#!/bin/sh\ntouch /run/systemctl-called\n[ "$1" != stop ] || kill %s\n' $! >/run/bin/systemctl
printf '#!/bin/sh\necho "$*" >>/run/ssh-called\n' >/run/bin/ssh
chmod +x /run/bin/*
PATH=/run/bin:$PATH
etcdctl --endpoints 127.0.0.1:2379 --dial-timeout 1m --command-timeout 1m put mine precious
etcdctl --endpoints 127.0.0.1:2379 snapshot save backup.db
cat >five.sh <<'END'
#!/bin/sh
systemctl stop etcd
rm -rf /var/lib/etcd
etcdutl snapshot restore /backups/etcd.db --data-dir /var/lib/etcd
systemctl start etcd
END
sed 's|/backups/etcd.db|$DRILL_BACKUP|' five.sh >half.sh
printf '#!/bin/sh\necho "started with $DRILL_BACKUP"\nexit 1\n' >harmless.sh
sed '1a# etcd-drill: allow-host-commands' harmless.sh >confirmed.sh
printf 'members: 1\nkeys: 10\nsteps: [{backup: a}, {restore: a}]\n' >s.yaml
chmod +x *.sh
script() { name=$1; shift; printf '%s\n' "$@" >$name; chmod +x $name; }
save='etcdctl --endpoints "${DRILL_ENDPOINTS%%,*}" snapshot save "$DRILL_STORE/etcd.db"'
exits() { want=$1; shift; code=0; "$PROGRAM" "$@" || code=$?; [ $code = $want ] || { echo "$*: exit code $code"; exit 1; }; }
untouched() {
  [ ! -e /run/systemctl-called ]
  [ -e /var/lib/etcd/member/snap/db ]
  etcdctl --endpoints 127.0.0.1:2379 get mine | grep precious
}
`

// onHostWithOwnEtcd runs a script after hostWithOwnEtcd, and returns its standard error on one line.
func onHostWithOwnEtcd(ctx SpecContext, script string) string {
	GinkgoHelper()
	namespaces := []string{"--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if exec.Command("unshare", append(namespaces, "sh", "-c", "test -d /etc/systemd && ip link set lo up")...).Run() != nil {
		needs.Missing(GinkgoT(), "the permission to create namespaces")
	}
	u := processUser()
	u.program = "unshare"
	u.env = []string{"PROGRAM=" + suite.program, "PATH=" + installEmbeddedEtcd() + ":" + os.Getenv("PATH")}
	p := u.call(append(namespaces, "sh", "-c", hostWithOwnEtcd+script+"\nuntouched")...)
	p.expectExit(ctx, 0)
	return strings.Join(strings.Fields(string(p.Err.Contents())), " ")
}

var _ = Describe("a script for real hosts", func() {
	It("is refused, and this machine's own etcd is untouched", func(ctx SpecContext) {
		Expect(onHostWithOwnEtcd(ctx, `
exits 64 rehearse --runbook ./five.sh
exits 64 rehearse --runbook ./five.sh --dry-run
exits 64 rehearse --runbook "sh five.sh" --interrupt restore
exits 64 rehearse --runbook ./confirmed.sh --backup-command ./five.sh
exits 64 check backup.db --runbook ./five.sh
exits 64 check backup.db --runbook ./half.sh
exits 64 check backup.db --runbook ./harmless.sh
[ ! -e .drill ]`)).To(And(
			ContainSubstring("line 2 of /run/work/five.sh mentions etcd.service"),
			ContainSubstring("its own etcd member: own (etcd.service, data in /var/lib/etcd)"),
			ContainSubstring("--backup-command: "),
			ContainSubstring("line 2 of /run/work/half.sh mentions etcd.service"),
			Not(ContainSubstring("stop etcd")),
		))
	})

	It("is stopped when its etcdctl would reach this machine's own etcd", func(ctx SpecContext) {
		Expect(onHostWithOwnEtcd(ctx, `
script save.sh '#!/bin/sh' 'etcdctl del mine || :' "$save"
exits 64 rehearse --scenario s.yaml --backup-command ./save.sh --tls=false >&2`)).To(
			ContainSubstring("it runs etcdctl against 127.0.0.1:2379, which was listening before the test began"))
	})

	DescribeTable("is stopped where a parser cannot see it", Label("nightly"), func(ctx SpecContext, script, want string) {
		// Without its unit and its usual directory, etcd-drill does not know of this machine's member.
		const hide = "rm /etc/systemd/system/etcd.service; mv /var/lib/etcd /var/lib/hidden\n"
		Expect(onHostWithOwnEtcd(ctx, hide+script+" >&2\n[ ! -e /run/ssh-called ]\nmv /var/lib/hidden /var/lib/etcd")).To(ContainSubstring(want))
	},
		Entry("in a runbook", `script r.sh '#!/bin/sh' 'etcdctl --endpoints localhost:2379 del mine; : $DRILL_BACKUP'
exits 64 rehearse --runbook ./r.sh --members 1 --keys 10`, "runs etcdctl against localhost:2379"),
		Entry("in the runbook of a check", `script r.sh '#!/bin/sh' 'for tool in ssh; do $tool a reboot; done'
exits 64 check backup.db --runbook ./r.sh`, "runs ssh"),
		Entry("in a runbook's backup command", `script b.sh '#!/bin/sh' "$save" 'etcdctl del mine || :'
exits 64 rehearse --runbook ./harmless.sh --backup-command ./b.sh --members 1 --keys 10`, "--backup-command: "),
		Entry("in a restore command", `script r.sh '#!/bin/sh' 'echo systemctl stop a | sh'
exits 64 rehearse --scenario s.yaml --restore-command ./r.sh`, "runs systemctl"),
		Entry("in a check's script, which avoids its PATH", `script v.sh '#!/bin/sh' 'ETCDCTL_ENDPOINTS= "$PROGRAM" etcdctl del mine; true'
exits 64 check backup.db --verify ./v.sh --tls=false`, "runs etcdctl against 127.0.0.1:2379"),
	)

	It("is stopped if it is written in Python", Label("nightly"), func(ctx SpecContext) {
		if _, err := exec.LookPath("python3"); err != nil {
			needs.Missing(GinkgoT(), "python3")
		}
		Expect(onHostWithOwnEtcd(ctx, `
script save.py '#!/usr/bin/env python3' 'import subprocess' 'subprocess.run(["systemctl", "stop", "a"])'
exits 64 rehearse --scenario s.yaml --backup-command ./save.py >&2`)).To(ContainSubstring("it runs systemctl"))
	})

	It("may upload with a comment, and is not suspected because of a message", Label("nightly"), func(ctx SpecContext) {
		onHostWithOwnEtcd(ctx, `
script save.sh '#!/bin/sh' 'log() { echo "$*"; }' "$save" 'ssh a "cat >b" <"$DRILL_STORE/etcd.db"' 'log "now systemctl stop etcd"'
exits 64 rehearse --scenario s.yaml --backup-command ./save.sh
[ ! -e /run/ssh-called ]
echo '# etcd-drill: allow-host-commands ssh' >>save.sh
exits 0 rehearse --scenario s.yaml --backup-command ./save.sh
grep 'cat >b' /run/ssh-called`)
	})

	It("is not the only risk, so any other script runs only if a comment confirms it", Label("nightly"), func(ctx SpecContext) {
		Expect(onHostWithOwnEtcd(ctx, "exits 1 check backup.db --runbook ./confirmed.sh")).To(ContainSubstring("started with /"))
	})

	It("is not started if its guard cannot run", Label("nightly"), func(ctx SpecContext) {
		Expect(onHostWithOwnEtcd(ctx, `
mkdir noexec; mount -t tmpfs -o noexec none noexec
script v.sh '#!/bin/sh' 'systemctl stop a'
exits 2 check backup.db --verify ./v.sh --out noexec/run >&2`)).To(ContainSubstring("its guard cannot run"))
	})

	It("may leave a share mounted, which is named and not emptied", Label("nightly"), func(ctx SpecContext) {
		Expect(onHostWithOwnEtcd(ctx, `
mkdir share; cp backup.db share
printf '#!/bin/sh\nmkdir $DRILL_STORE/share; mount --bind /run/work/share $DRILL_STORE/share; exit 1\n' >save.sh; chmod +x save.sh
exits 1 rehearse --scenario s.yaml --backup-command ./save.sh --keep none >&2
[ -e share/backup.db ]`)).To(And(MatchRegexp(`still mounted at \S+/store/share,`), Not(ContainSubstring("rm -r"))))
	})

	It("is stopped by drill.Rehearse before it reaches an older server", Label("nightly"), func(ctx SpecContext) {
		older := must(new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0"))
		DeferCleanup(older.Close)
		spec := drill.DefaultSpec()
		spec.Members = 1
		spec.Keys = 10
		spec.Runbook = processUser().put("restore.sh", []byte("#!/bin/sh\netcdctl --endpoints "+older.Addr().String()+" del a\n"))
		Expect(os.Chmod(spec.Runbook, 0o700)).To(Succeed())
		folder := filepath.Join(filepath.Dir(spec.Runbook), "run")
		runtime := processUser().runtime(ctx)
		DeferCleanup(runtime.Close)
		result, err := drill.Rehearse(ctx, spec, drill.Options{Runtime: runtime, Worker: worker(), Folder: folder, StateDir: tempPath("state")})
		Expect(err).To(And(MatchError(drill.ErrUsage), MatchError(hostguard.ErrRefused)))
		Expect(result.Failure).To(HavePrefix("--runbook: "))
	})

	It("is refused by drill.Rehearse before there is a run directory", func(ctx SpecContext) {
		spec := drill.DefaultSpec()
		spec.Runbook = processUser().put("restore.sh", []byte("#!/bin/sh\nexit\n/bin/systemctl\n"))
		Expect(os.Chmod(spec.Runbook, 0o700)).To(Succeed())
		folder := filepath.Join(filepath.Dir(spec.Runbook), "run")
		runtime := processUser().runtime(ctx)
		DeferCleanup(runtime.Close)
		_, err := drill.Rehearse(ctx, spec, drill.Options{Runtime: runtime, Worker: worker(), Folder: folder, StateDir: tempPath("state")})
		Expect(err).To(And(MatchError(drill.ErrUsage), MatchError(ContainSubstring("runs systemctl"))))
		Expect(folder).NotTo(BeADirectory())
	})
})
