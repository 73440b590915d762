package hostguard

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// These tests only read the scripts. They never run them.

func ownTestMembers() []Member {
	return []Member{
		{Description: "h1", Unit: "etcd.service", Paths: PathsOf("", "/var/lib/etcd/absent")},
		{Description: "cp1", Paths: PathsOf("/etc/kubernetes/manifests/etcd.yaml", "/mnt/disk/store", "/mnt/wal")},
	}
}

// writeScripts writes executable files to a new directory, and returns it.
func writeScripts(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := subprocess.WriteProgram(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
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
	case want != "" && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), want)):
		t.Errorf("got %v, want a refusal with %q", err, want)
	}
}

func checkScripts(t *testing.T, members []Member, prefix string, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		t.Chdir(writeScripts(t, map[string]string{"x": prefix + text}))
		err := Rule{Role: Runbook, Members: members}.Review([]string{"x"})
		if err != nil {
			dir, _ := os.Getwd()
			shorten := strings.NewReplacer(" of "+dir+"/x mentions", "", " of "+dir+"/x runs", "")
			err = errors.Join(err, errors.New(shorten.Replace(err.Error())))
		}
		t.Run(text[:min(len(text), 50)], func(t *testing.T) { expectRefusal(t, err, want) })
	}
}

// detour makes the review judge every written call.
const detour = ". /dev/null; "

func TestScriptForRealHosts(t *testing.T) {
	checkScripts(t, nil, "#!/bin/sh\n"+detour, map[string]string{
		"set -e\nsystemctl stop etcd\nrm -rf /var/lib/etcd\n":      "line 3 systemctl,",
		"true\r\n/usr/bin/systemctl\r\n":                           "line 3 systemctl,",
		"etcdutl snapshot restore b \\\n --data-dir=/var/lib/etcd": "line 2 /var/lib/etcd,",
		`mv "/etc/kubernetes/manifests"/*.yaml /tmp`:               "line 2 /etc/kubernetes,",
		"rm -rf ${DIR:-/var/lib//etcd}/member":                     "line 2 /var/lib/etcd,",
		"etcdctl --endpoints https://[::1]:2379 member list":       "line 2 port 2379,",
		"PORT=2379": "line 2 port 2379,",
		`for h in a b; do ssh "root@$h" ./restore; done`: "line 2 ssh,",
		"ssh a restore $(ssh a ls /backups)":             "line 2 ssh,",
		"kubectl scale sts etcd --replicas 0":            "line 2 kubectl,",
		"docker stop `cat id`":                           "line 2 docker,",
		"etcd-drill restore b.db --yes":                  "line 2 etcd-drill restore,",
		"# DRILL_BACKUP\ndocker ps # $DRILL_MEMBERS":     "line 3 docker,",
		`echo "a # b" ${#x} $# \#; docker ps`:            "line 2 docker,",
		"echo '# " + allowMarker + "'; docker ps":        "line 2 docker,",
		"ssh a cat b.db >/var/lib/etcd/db":               "line 2 /var/lib/etcd,",
		"rsync a:b/ /var/lib/etcd/ --delete 2>/dev/null": "line 2 /var/lib/etcd,",
		"ssh a cat b.db >b.db && ssh a reboot":           "line 2 ssh,",
		strings.Repeat("true\n", 20_000) + "docker ps":   "line 20002 docker,",
		strings.Repeat("true; ", 20_000) + "\ndocker ps": "line 3 docker,",

		"ssh a 'systemctl stop etcd'\nrestore $DRILL_BACKUP": "line 2 ssh,",
		"rsync -a $DRILL_m1_DATA_DIR/ ${host}:data/":         "line 2 rsync,",

		"ssh a cat b.db >$DRILL_BACKUP; scp a:b.db .; rsync b.db ${DRILL_STORE:-.}": "",
		"echo no systemctl for $DRILL_NAME; echo no ssh >&2":                        "",
		"# " + allowMarker + "\nsystemctl stop etcd":                                "",
		"systemctl stop etcd #" + allowMarker + " (in a VM)\r\n":                    "",
		"# systemctl stop etcd\ntrue # ssh\n\t# /var/lib/etcd":                      "",
		"#" + strings.Repeat(" docker", 20_000):                                     "",
		"curl localhost:23790 localhost:12379 localhost:2379$n a2379b":              "",
		"ls /var/lib/etcd-drill $tmp/var/lib/etcd ~/.ssh /srv/docker":               "",
		"exec unpack\n\x00\ndocker ps":                                              "",
	})
}

func TestOnlyCommandsCount(t *testing.T) {
	checkScripts(t, nil, "#!/bin/bash\n"+detour+": $DRILL_BACKUP\n", map[string]string{
		`log() { echo "$*" >&2; }; log "Done. Start etcd with systemctl"`: "",
		"log now run kubectl delete pod | tee -a log":                     "",
		"cat <<END\nssh a reboot\nEND":                                    "",
		"if command -v systemctl; then type docker; fi":                   "",
		"systemctl() { :; }; systemctl stop etcd":                         "",
		"case $1 in docker) mode=ssh ;; esac":                             "",
		"sudo -u docker chown a /var/lib/docker":                          "",
		`${SYSTEMCTL:-systemctl} stop etcd; ssh a "$1"`:                   "", // the stand-ins decide
		`/usr/bin/etcdctl --endpoints "$DRILL_ENDPOINTS" del a`:           "",

		`sh -c "systemctl start a"`:                        "line 3 systemctl,",
		"sudo -u root env A=b timeout -s 9 5 systemctl a":  "line 3 systemctl,",
		"sudo bash <<END\ntrue\ncrictl rm a\nEND":          "line 3 crictl,",
		`trap 'docker rm a' EXIT`:                          "line 3 docker,",
		`eval "kubectl delete $1"`:                         "line 3 kubectl,",
		`su etcd -c 'ssh a reboot'`:                        "line 3 ssh,",
		`echo "$(systemctl stop a)"`:                       "line 3 systemctl,",
		"tool=/usr/bin/systemctl\n$tool stop a":            "line 4 systemctl,",
		`"${TOOL:-/usr/bin/ssh}" a "$1"`:                   "line 3 ssh,",
		"/usr/bin/etcdctl --endpoints a.invalid:1 del a":   "line 3 etcdctl against a.invalid:1,",
		"/bin/sudo etcdctl --endpoints a.invalid:1 defrag": "line 3 etcdctl against a.invalid:1,",
	})
}

func TestReviewLeavesToStandInsOnlyWhatTheySee(t *testing.T) {
	const dead = "[ -n \"$DRILL_NAME\" ] || systemctl stop a\n"
	checkScripts(t, nil, "#!/bin/bash\n", map[string]string{
		dead:                                   "",
		dead + "echo PATH=$PATH":               "",
		dead + "# caf\xe9":                     "",
		dead + "PATH=$PATH:/absent":            "line 2 systemctl,",
		dead + "env $(cat a) true":             "x sets computed variables",
		dead + "unset PATH":                    "x assigns PATH",
		dead + ". /absent":                     "x sources a file",
		dead + "sudo true":                     "x uses sudo",
		dead + "su a -c true":                  "x uses su",
		dead + "env -i true":                   "x uses env -i",
		dead + "command -p true":               "x uses command -p",
		dead + "bash -lc true":                 "x uses a login shell",
		dead + `eval "$(settings)"`:            "x evaluates computed code",
		dead + "n=$((1 $op 2)); ((:; :) && :)": "x cannot be parsed",

		// The destination may be on a different host, and the stand-in decides if it is found first.
		`PATH=/absent:$PATH; etcdctl --endpoints a.invalid:1 del a`:                   "",
		`PATH=/absent; etcdctl --endpoints a.invalid:1 del a`:                         "line 2 etcdctl against a.invalid:1,",
		`PATH=/absent; export ETCDCTL_ENDPOINTS=a:1; etcdctl del a`:                   "line 2 etcdctl against a:1,",
		`PATH=/absent; scp b "$1"`:                                                    "line 2 scp,",
		`. "$1"; scp b "$2"`:                                                          "line 2 scp,",
		`PATH=/absent; scp "$1:b" "$2"; rsync b "$DRILL_STORE"`:                       "",
		`PATH=/absent; etcdctl --endpoints "$DRILL_ENDPOINTS" del a`:                  "",
		`n=$((1 $op 2)); ((:; :) && :); etcdctl --endpoints "$DRILL_ENDPOINTS" del a`: "",
		`PATH=/absent; need() { command -v "$1"; }; need ssh`:                         "",
		`[ -x /usr/bin/systemctl ] && echo $DRILL_NAME`:                               "",
	})
}

func TestScriptThatCannotBeReadCompletely(t *testing.T) {
	long := strings.Repeat("#"+strings.Repeat(" ", 1<<10)+"\n", maxScriptBytes>>10)
	checkScripts(t, nil, "#!/bin/sh\n", map[string]string{long: "is longer than 4 MiB", "# " + allowMarker + "\n" + long: ""})
}

func TestCommentInAHelperPermitsOnlyItsOwnCalls(t *testing.T) {
	t.Chdir(writeScripts(t, map[string]string{
		"upload.sh": "# " + allowMarker + " scp\nscp b a:b\n",
		"calls.sh":  "./upload.sh\n",
		"also.sh":   "./upload.sh\nscp b a:b\n",
	}))
	expectRefusal(t, Rule{Role: Backup}.Review([]string{"calls.sh"}), "")
	err := Rule{Role: Backup}.Review([]string{"also.sh"})
	expectRefusal(t, err, "also.sh runs scp")
	remedy := regexp.MustCompile(`(?s)destination for tests.*# ` + allowMarker + ` scp\n.*scp can .*delete real backups`)
	if !remedy.MatchString(fmt.Sprint(err)) {
		t.Errorf("got the remedy %v", err)
	}
}

func TestScriptInADifferentLanguage(t *testing.T) {
	checkScripts(t, ownTestMembers(), "#!/usr/bin/env python3\n", map[string]string{
		`print("now use systemctl and ssh")`:                              "",
		`run(["scp", "a:/mnt/wal/b.db", "."]) # not /var/lib/etcd`:        "",
		`connect("localhost", 2379)`:                                      "line 2 port 2379,",
		`connect("localhost", 2379) # ` + allowMarker:                     "",
		`shutil.rmtree(f"/mnt/wal/{name}") # ` + allowMarker:              "line 2 /mnt/wal,",
		`run(["systemctl", "stop", "etcd.service"], env=DRILL_VARIABLES)`: "line 2 etcd.service,",
	})
}

func TestScriptThatOnlyFetchesItsBackup(t *testing.T) {
	checkScripts(t, ownTestMembers(), "", map[string]string{
		"ssh -i ~/.ssh/key a 'cat /var/lib/etcd/absent/member/snap/db' >b.db":                       "",
		`ssh "$(pick)" sudo cat "$(ssh a ls -t /backups | head -1)" | gunzip >b.db`:                 "",
		"scp a:/var/lib/etcd/absent/member/snap/db b.db":                                            "",
		"rsync -e ssh a:/backups/b.db . -q":                                                         "",
		"kubectl --kubeconfig /etc/kubernetes/admin.conf cp etcd-0:/var/lib/etcd/b.db b.db":         "",
		"pod=$(kubectl get pod -o name)\nkubectl exec $pod -- \\\n tar -C /backups -cf - . | tar x": "",
	})
}

func TestHalfRewrittenScript(t *testing.T) {
	cases := map[string]string{
		"sudo systemctl stop etcd":                 "line 2 etcd.service, which belongs to this machine's own etcd member: h1",
		"service etcd stop":                        "line 2 etcd.service,",
		"systemctl stop 'etcd*'":                   "line 2 etcd.service,",
		"stop etcd.service":                        "line 2 etcd.service,",
		"unit=etcd\nsystemctl stop $unit":          "line 3 etcd.service,",
		"rm -rf /var/lib/etcd/*":                   "line 2 /var/lib/etcd,",
		"mv /var/lib/etcd/absent{,.old}":           "line 2 /var/lib/etcd/absent,",
		"dir=/mnt/disk/store/member":               "line 2 /mnt/disk/store, which belongs to this machine's own etcd member: cp1",
		"mv /etc/kubernetes/manifests/*.yaml /tmp": "line 2 /etc/kubernetes/manifests,",

		"ssh a 'sudo systemctl stop etcd'":                      "line 2 etcd.service,",
		`wipe="rm -r /mnt/wal"`:                                 "line 2 /mnt/wal,",
		`python3 -c 'import shutil; shutil.rmtree("/mnt/wal")'`: "line 2 /mnt/wal,",
		"python3 - <<END\nshutil.rmtree('/mnt/wal')\nEND":       "line 2 /mnt/wal,",

		"systemctl start etcd-drill.service; etcd &":                     "",
		"bin=etcd; systemctl is-active minio":                            "",
		`log "On a real host, stop etcd.service and move /mnt/wal away"`: "",
		"echo restarting service etcd":                                   "",
		"cp /var/lib/etcd/b.db /mnt/disk/store2 /mnt":                    "",
		`mkdir "$tmp"/var/lib/etcd /var/lib/etcd-drill`:                  "",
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
		"real.sh":         "true\n/bin/systemctl stop etcd --password=hunter2\n",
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
		"DIR/binary DIR/real.sh":                "line 2 of DIR/real.sh runs systemctl,",
		"DIR/binary --file=DIR/play.yml":        "line 3 of DIR/play.yml mentions /var/lib/etcd,",
		"DIR/wrapper":                           "line 2 of DIR/real.sh runs systemctl,",
		link:                                    "real.sh runs systemctl,",
		"DIR/binary DRILL_X=1 DIR/real.sh":      "line 2 of DIR/real.sh runs systemctl,",
		"DIR/binary -rf /var/lib/etcd":          "the command line mentions /var/lib/etcd,",
		"/usr/bin/systemctl restart etcd":       "the command line runs systemctl,",
		"/usr/bin/ssh a DIR/adapted.sh":         "the command line runs ssh,",
		"DIR/binary":                            "",
		"DIR/adapted-wrapper":                   "",
		"DIR/adapted.sh docker /etc/kubernetes": "",
	} {
		t.Run(command, func(t *testing.T) {
			err := Rule{Role: Runbook}.Review(strings.Fields(strings.ReplaceAll(command, "DIR", dir)))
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
	checkScripts(t, []Member{{Paths: PathsOf("", data)}}, ": $DRILL_X\n", map[string]string{"rm -rf " + link + "/member": "line 2 " + data})
}

func TestScriptOnAMembersHost(t *testing.T) {
	const hidden = "rm -r $SITE_DATA/member; restore $DRILL_BACKUP"
	writable := []Member{{Description: "h1", Writable: true}}
	checkScripts(t, writable, "", map[string]string{hidden: "this machine has its own etcd member: h1", hidden + " # " + allowMarker: ""})
	checkScripts(t, ownTestMembers()[1:], "", map[string]string{hidden: "", "sudo " + hidden: "this machine has its own etcd member: cp1"})

	dir := writeScripts(t, map[string]string{"save": "save $DRILL_STORE"})
	expectRefusal(t, Rule{Role: Backup, Members: writable}.Review([]string{dir + "/save"}), "")
	expectRefusal(t, Rule{Role: Runbook, Members: writable}.Review(nil), "")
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
			expectRefusal(t, Rule{Role: Runbook, Members: ownTestMembers()}.Review([]string{path}), "")
		}
	}
}
