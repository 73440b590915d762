package userscript

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// These tests only read the scripts. They never run them.

// ownTestMembers returns members whose directories do not exist, so that not even root can write to them.
func ownTestMembers() []node.Installed {
	return []node.Installed{
		{Name: "h1", DataDir: "/var/lib/etcd/absent", Unit: "etcd.service"},
		{Name: "cp1", DataDir: "/mnt/disk/store", WALDir: "/mnt/wal", Manifest: "/etc/kubernetes/manifests/etcd.yaml"},
	}
}

// writeScripts writes executable files to a new directory, and returns it.
func writeScripts(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// expectRefusal checks that the error contains want, or that there is no error if want is empty.
func expectRefusal(t *testing.T, err error, want string) {
	t.Helper()
	switch {
	case want == "" && err != nil:
		t.Errorf("refused: %v", err)
	case want != "" && (!errors.Is(err, ErrForRealHosts) && !errors.Is(err, ErrOnMemberHost) || !strings.Contains(err.Error(), want)):
		t.Errorf("got %v, want a refusal with %q", err, want)
	}
}

func checkScripts(t *testing.T, members []node.Installed, prefix string, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		t.Chdir(writeScripts(t, map[string]string{"x": prefix + text}))
		err := refuseHostScript("--runbook", []string{"x"}, members)
		if err != nil {
			dir, _ := os.Getwd()
			err = errors.Join(err, errors.New(strings.ReplaceAll(err.Error(), " of "+dir+"/x mentions", "")))
		}
		t.Run(text[:min(len(text), 50)], func(t *testing.T) { expectRefusal(t, err, want) })
	}
}

func TestScriptForRealHosts(t *testing.T) {
	checkScripts(t, nil, "#!/bin/sh\n", map[string]string{
		"set -e\nsystemctl stop etcd\nrm -rf /var/lib/etcd\n":      "line 3 systemctl,",
		"true\r\n/usr/bin/systemctl\r\n":                           "line 3 systemctl,",
		"etcdutl snapshot restore b \\\n --data-dir=/var/lib/etcd": "line 3 /var/lib/etcd,",
		`mv "/etc/kubernetes/manifests"/*.yaml /tmp`:               "line 2 /etc/kubernetes,",
		"rm -rf ${DIR:-/var/lib//etcd}/member":                     "line 2 /var/lib/etcd,",
		`shutil.rmtree(f"/var/lib/etcd/{name}")`:                   "line 2 /var/lib/etcd,",
		`subprocess.run(["crictl","ps"])`:                          "line 2 crictl,",
		"etcdctl --endpoints https://[::1]:2379 member list":       "line 2 port 2379,",
		"PORT=2379": "line 2 port 2379,",
		"for h in a b; do ssh $h ./restore; done":         "line 2 ssh,",
		"ssh a restore $(ssh a ls /backups)":              "line 2 ssh,",
		"kubectl scale sts etcd --replicas 0":             "line 2 kubectl,",
		"docker stop `cat id`":                            "line 2 docker,",
		"etcd-drill restore b.db --yes":                   "line 2 etcd-drill restore,",
		"# DRILL_BACKUP\ndocker ps # $DRILL_MEMBERS":      "line 3 docker,",
		`echo "a # b" ${#x} $# \#; docker ps`:             "line 2 docker,",
		"echo '# " + allowMarker + "'; docker ps":         "line 2 docker,",
		"ssh a cat b.db >/var/lib/etcd/db":                "line 2 /var/lib/etcd,",
		"rsync a:b/ /var/lib/etcd/ --delete 2>/dev/null":  "line 2 /var/lib/etcd,",
		"ssh a cat b.db >b.db && ssh a reboot":            "line 2 ssh,",
		strings.Repeat("true\n", 100_000) + "docker ps":   "line 100002 docker,",
		strings.Repeat("true; ", 100_000) + "\ndocker ps": "line 3 docker,",

		"ssh a 'systemctl stop etcd'\nrestore $DRILL_BACKUP": "line 2 ssh,",
		"rsync -a $DRILL_m1_DATA_DIR/ ${host}:data/":         "line 2 rsync,",
		"echo systemctl stop $DRILL_NAME | sh":               "line 2 systemctl,",

		"ssh a cat b.db >$DRILL_BACKUP; scp a:b.db .; rsync b.db ${DRILL_STORE:-.}": "",
		"echo no systemctl for $DRILL_NAME; echo no ssh >&2":                        "",
		"# " + allowMarker + "\nsystemctl stop etcd":                                "",
		"systemctl stop etcd #" + allowMarker + " (in a VM)\r\n":                    "",
		"# systemctl stop etcd\ntrue # ssh\n\t# /var/lib/etcd":                      "",
		"#" + strings.Repeat(" docker", 100_000):                                    "",
		"curl localhost:23790 localhost:12379 localhost:2379$n a2379b":              "",
		"ls /var/lib/etcd-drill $tmp/var/lib/etcd ~/.ssh /srv/docker":               "",
		"exec unpack\n\x00\ndocker ps":                                              "",
	})
}

func TestScriptThatOnlyFetchesItsBackup(t *testing.T) {
	checkScripts(t, ownTestMembers(), "", map[string]string{
		"ssh -i ~/.ssh/key a 'cat /var/lib/etcd/absent/member/snap/db' >b.db":                              "",
		`ssh "$(pick)" sudo cat "$(ssh a ls -t /backups | head -1)" | gunzip >b.db`:                        "",
		"ssh a etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/kubernetes/ca.crt snapshot save b": "",
		"scp a:/var/lib/etcd/absent/member/snap/db b.db":                                                   "",
		"rsync -e ssh a:/backups/b.db . -q":                                                                "",
		"kubectl --kubeconfig /etc/kubernetes/admin.conf cp etcd-0:/var/lib/etcd/b.db b.db":                "",
		"pod=$(kubectl get pod -o name)\nkubectl exec $pod -- \\\n tar -C /backups -cf - . | tar x":        "",
	})
}

func TestHalfRewrittenScript(t *testing.T) {
	cases := map[string]string{
		"sudo systemctl stop etcd":                 "line 2 etcd.service, which belongs to this machine's own etcd member: h1",
		"service etcd stop":                        "line 2 etcd.service,",
		"systemctl stop 'etcd*'":                   "line 2 etcd.service,",
		"stop etcd.service":                        "line 2 etcd.service,",
		"unit=etcd\nsystemctl stop $unit":          "line 2 etcd.service,",
		"- systemd:\n    name: etcd":               "line 3 etcd.service,",
		"- service: name=etcd state=stopped":       "line 2 etcd.service,",
		"rm -rf /var/lib/etcd/*":                   "line 2 /var/lib/etcd,",
		"mv /var/lib/etcd/absent{,.old}":           "line 2 /var/lib/etcd/absent,",
		"dir=/mnt/disk/store/member":               "line 2 /mnt/disk/store, which belongs to this machine's own etcd member: cp1",
		"- file: {path: /mnt/wal, state: absent}":  "line 2 /mnt/wal,",
		"mv /etc/kubernetes/manifests/*.yaml /tmp": "line 2 /etc/kubernetes/manifests,",

		strings.Repeat("/a\n", maxLookups) + "rm -r /mnt/wal/0.wal": "line 10002 /mnt/wal,",

		"systemctl start etcd-drill.service; etcd &":    "",
		"bin=etcd; systemctl is-active minio":           "",
		"echo restarting service etcd":                  "",
		"cp /var/lib/etcd/b.db /mnt/disk/store2 /mnt":   "",
		`mkdir "$tmp"/var/lib/etcd /var/lib/etcd-drill`: "",
	}
	const adapted = "backup=$DRILL_BACKUP # " + allowMarker + "\n" // the comment never exposes this machine's own member
	checkScripts(t, ownTestMembers(), adapted, cases)
	for text := range cases {
		cases[text] = ""
	}
	checkScripts(t, nil, adapted, cases)
}

func TestCommandForRealHosts(t *testing.T) {
	dir := writeScripts(t, map[string]string{
		"real.sh":         "true\nsystemctl stop etcd --password=hunter2\n",
		"play.yml":        "- hosts: etcd\n  tasks:\n    - file: path=/var/lib/etcd state=absent\n",
		"wrapper":         "#!/bin/sh\nexec \"$(dirname \"$0\")/real.sh\" \"$(dirname \"$0\")/wrapper\"\n",
		"adapted.sh":      "restore $DRILL_BACKUP\n",
		"adapted-wrapper": "#!/bin/sh\ncurl localhost:2379\n. ${0%/*}/adapted.sh\n",
		"binary":          "\x7fELF\x00\nsystemctl\n",
	})
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Join(dir, "wrapper"), link); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"DIR/binary DIR/real.sh":                "line 2 of DIR/real.sh mentions systemctl,",
		"DIR/binary --file=DIR/play.yml":        "line 3 of DIR/play.yml mentions /var/lib/etcd,",
		"DIR/wrapper":                           "line 2 of DIR/real.sh mentions systemctl,",
		link:                                    "real.sh mentions systemctl,",
		"DIR/binary DRILL_X=1 DIR/real.sh":      "line 2 of DIR/real.sh mentions systemctl,",
		"DIR/binary -rf /var/lib/etcd":          "the command line mentions /var/lib/etcd,",
		"/usr/bin/systemctl restart etcd":       "the command line mentions systemctl,",
		"/usr/bin/ssh a DIR/adapted.sh":         "the command line mentions ssh,",
		"DIR/binary":                            "",
		"DIR/adapted-wrapper":                   "",
		"DIR/adapted.sh docker /etc/kubernetes": "",
	} {
		t.Run(command, func(t *testing.T) {
			err := refuseHostScript("--runbook", strings.Fields(strings.ReplaceAll(command, "DIR", dir)), nil)
			expectRefusal(t, err, strings.ReplaceAll(want, "DIR", dir))
			if err != nil && strings.Contains(err.Error(), "hunter2") {
				t.Errorf("the error quotes the script: %v", err)
			}
		})
	}
}

func TestLinkToOwnDataDirectory(t *testing.T) {
	data, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(data, link); err != nil {
		t.Fatal(err)
	}
	checkScripts(t, []node.Installed{{DataDir: data}}, "", map[string]string{"rm -rf $DRILL_X " + link + "/member": "line 1 " + data})
}

func TestScriptOnAMembersHost(t *testing.T) {
	const hidden = "rm -r $SITE_DATA/member; restore $DRILL_BACKUP"
	writable := []node.Installed{{Name: "h1", DataDir: t.TempDir()}}
	checkScripts(t, writable, "", map[string]string{hidden: "this machine has its own etcd member: h1", hidden + " # " + allowMarker: ""})
	checkScripts(t, ownTestMembers()[1:], "", map[string]string{hidden: "", "sudo " + hidden: "this machine has its own etcd member: cp1"})

	dir := writeScripts(t, map[string]string{"save": "save $DRILL_STORE; ssh a 'cat >b.db' <b.db"})
	expectRefusal(t, refuseHostScript(backupFlag, []string{dir + "/save"}, writable), "")
	expectRefusal(t, refuseHostScript("--runbook", nil, writable), "")
}

// The examples must also run on a machine that has its own etcd.
func TestShippedScriptsAreNotRefused(t *testing.T) {
	const root = "../../../"
	for _, pattern := range []string{root + "docs/examples/runbooks/*", root + "e2e/testdata/restore.sh", root + "e2e/testdata/typed.sh"} {
		paths, _ := filepath.Glob(pattern)
		if len(paths) == 0 {
			t.Errorf("no script matches %s", pattern)
		}
		for _, path := range paths {
			expectRefusal(t, refuseHostScript("--runbook", []string{path}, ownTestMembers()), "")
		}
	}
}
