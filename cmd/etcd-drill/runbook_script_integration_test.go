//go:build integration

package main

import (
	"encoding/json"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func TestRunbookRestoresOnlyTheLocalMemberOnce(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := h.runbook("backup.db")
	h.mustRun(script)
	h.expectRestored(script, h.peerURL)

	h.mustRun("echo written since >>data/member/snap/db; rm backup.db")
	if err := h.expectNoChange(script, "already restored"); err != nil {
		t.Errorf("the second run failed: %v", err)
	}
	h.expectRefusal("ETCD_DRILL_MEMBER=a "+script, "restored member b here, not a")
	h.mustRun("rm -r data/member")
	h.expectRefusal(script, "must not be used again")
	h.mustRun("mv data/member.old-* data/member") // the user has rolled the restore back
	h.expectRefusal(script, "must not be used again")
}

func TestRunbookFindsTheLocalMember(t *testing.T) {
	t.Parallel()
	const remote = "http://192.0.2.2:2380"
	t.Run("on a host without a member", func(t *testing.T) {
		h := newTestHost(t)
		h.peerURL = remote
		h.expectRefusal(h.runbook("backup.db"), "ETCD_DRILL_MEMBER to one of: a b c")
	})
	t.Run("by host name", func(t *testing.T) {
		h := newTestHost(t)
		h.peerURL = remote
		h.fake("hostname", `[ $# -gt 0 ] || echo c.example.com`)
		script := h.runbook("backup.db")
		h.mustRun(script)
		h.expectRestored(script, "http://192.0.2.3:2380")
	})
	t.Run("by ETCD_DRILL_MEMBER", func(t *testing.T) {
		h := newTestHost(t)
		script := h.runbook("backup.db")
		h.expectRefusal("ETCD_DRILL_MEMBER=unknown "+script, "ETCD_DRILL_MEMBER to one of")
		h.mustRun("ETCD_DRILL_MEMBER=a " + script)
		h.expectRestored(script, "http://192.0.2.1:2380")
	})
}

func TestRunbookStopsAtTheFirstError(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := h.runbook("backup.db")
	// A script that was pasted only in part must not run at all.
	h.expectRefusal(script[:strings.Index(script, "cat <<")], "unexpected end of file")

	h.expectRefusal("ETCD_DRILL_WAIT=5m "+script, "number of seconds")

	h.mustRun("mv backup.db moved.db")
	h.expectRefusal(script, "Cannot read backup.db")
	backup{name: "backup.db", values: "abd", member: "b"}.write(t, h.dir)
	h.expectRefusal(script, "differs from the backup")
	h.mustRun("mv moved.db backup.db")

	// This etcdutl lists --bump-revision in its help, but fails after it has created a partial data directory.
	h.fake("etcdutl", `[ "$3" != --help ] || exec echo --bump-revision
until [ "${1:?}" = --data-dir ]; do shift; done; mkdir -p "$2/member"; echo no space left; exit 1`)
	h.expectRefusal(script, "no space left")
	h.fake("etcdutl", "echo --data-dir")
	h.expectRefusal(script, "no --bump-revision flag")
}

func TestRunbookWaitsForEtcdToStop(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := h.runbook("backup.db")
	expectUntouched := func(out string, err error) {
		t.Helper()
		if err == nil || !strings.Contains(out, "etcd is still running") {
			t.Fatalf("got %v, want a refusal\n%s", err, out)
		}
		h.mustRun(`test "$(cat data/member/snap/db)" = old`)
	}
	expectUntouched(h.run("flock data/member/snap/db " + script))
	listener, err := net.Listen("tcp", strings.TrimPrefix(h.peerURL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	expectUntouched(h.run(script))
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}

	// The right side of the pipe simulates etcd. It locks the database, starts the script by writing to the FIFO "locked", and releases
	// the lock when the script reports that it is waiting.
	h.mustRun("set -o pipefail; run() { ETCD_DRILL_WAIT=600 " + script + "}\n" +
		"run_after_lock() { read -r _ <locked; run; }; mkfifo locked\n" +
		"run_after_lock | { flock data/member/snap/db sh -c 'echo >locked; grep -q Waiting'; cat; }")
	h.expectRestored(script, h.peerURL)
}

func TestRunbookFinishesAnInterruptedSwap(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := h.runbook("backup.db")
	mv, err := exec.LookPath("mv")
	if err != nil {
		t.Fatal(err)
	}
	// Kill the script just before it moves the restored data to data/member, when the old data has already been moved away.
	h.fake("mv", `[ "$3" != data/member ] || exec kill -KILL $PPID; exec `+shell.Path(mv)+` "$@"`)
	if out, err := h.run(script + "test -e data/member"); err == nil {
		t.Fatalf("the script was not interrupted between the two renames\n%s", out)
	}
	h.fake("mv", "exec "+shell.Path(mv)+` "$@"`)
	h.mustRun(script)
	h.expectRestored(script, h.peerURL)
}

// hostileName is a shell word for a file name with control characters and commands.
const hostileName = `$'a\ntouch hacked\n\e[2J$(touch hacked)\'.db'`

// packedBackup has the commands that pack the file "plain", and the path of the result.
type packedBackup struct{ prepare, backup string }

func TestRunbookExtractsWithoutTouchingExistingFiles(t *testing.T) {
	t.Parallel()
	expectExtraction(t, map[string]packedBackup{
		"gzip named backup.db": {"gzip -c <plain >backup.db", "backup.db"},
		"zip":                  {"mkdir t && cp plain 't/[a] b.db' && zip -qr packed.zip t", "packed.zip"},
		"data directory":       {"mkdir -p t/member/snap && head -c -32 plain >t/member/snap/db", "t"},
		"hostile entry":        {"cp plain " + hostileName + " && tar -cf packed " + hostileName, "packed"},
	})
}

// expectExtraction checks that the runbook restores each backup, and changes no file outside the data directory.
func expectExtraction(t *testing.T, cases map[string]packedBackup) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if strings.HasPrefix(name, "zip") {
				needs.Tool(t, "zip")
			}
			h := newTestHost(t)
			h.mustRun("cp backup.db plain && " + c.prepare)
			before := h.files()
			script := h.runbook(c.backup)
			if lines := strings.Split(script, "\n"); slices.ContainsFunc(lines, func(line string) bool { return !shell.IsPrintable(line) }) {
				t.Errorf("the script contains control characters: %q", script)
			}
			h.mustRun(script + script)
			h.expectRestored(script, h.peerURL)
			after := h.files()
			for _, files := range []map[string]string{before, after} {
				for path := range files {
					if !strings.HasPrefix(path, "data/") && before[path] != after[path] {
						t.Errorf("%q was created, changed or deleted", path)
					}
				}
			}
		})
	}
}

func TestRunbookAsksUserToExtractNestedArchive(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	h.mustRun("tar -cf inner.tar backup.db && tar -cf outer.tar inner.tar")
	script := h.runbook("outer.tar")
	header, _, _ := strings.Cut(script, "\n{\n")
	expectInOrder(t, header, "cannot extract")
	h.expectRefusal(script, "yourself")
	h.mustRun("cp backup.db " + regexp.MustCompile(`backup-[0-9a-f]{8}\.db`).FindString(header) + "\n" + script)
	h.expectRestored(script, h.peerURL)
}

// Programs take each member's command from the JSON output and run it on its own.
func TestRunbookJSONHasSelfContainedCommands(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	h.mustRun("mv backup.db plain && gzip <plain >backup.db && cp backup.db original")
	printed := h.runbook("backup.db", "-w", "json")
	var steps []spec.Command
	if err := json.Unmarshal([]byte(printed), &steps); err != nil {
		t.Fatal(err)
	}
	var commands []string
	for _, step := range steps {
		commands = append(commands, slices.DeleteFunc(step.Commands, func(command string) bool {
			return !strings.Contains(command, "gunzip") && !strings.HasSuffix(command, "  # on b")
		})...)
	}
	script := strings.Join(commands, "\n")
	h.mustRun(script + "\ncmp backup.db original")
	h.expectRestored(printed, h.peerURL)
	h.expectRefusal(script, "not empty")
}

func TestRunbookShowsWarningsBeforeAnyCommand(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	backup{name: "torn", values: "ab de", unhashed: true}.write(t, h.dir)
	if header, _, _ := strings.Cut(h.runbook("torn"), "\n{\n"); !strings.Contains(header, "\n# Warning: the database is inconsistent") {
		t.Errorf("got header\n%s\nwant it to contain %q", header, "\n# Warning: the database is inconsistent")
	}
}

func TestPastedDryRunDoesNothing(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	printed, err := program(t, "rehearse", "--dry-run", "--fault", "kill").Output()
	if err != nil || !strings.Contains(string(printed), "pkill") {
		t.Fatalf("got %v, want commands that kill etcd\n%s", err, printed)
	}
	// Without a PATH, any command that the shell tried to run would only print an error.
	if out := h.mustRun("PATH=/nonexistent\n" + string(printed)); out != "" {
		t.Errorf("the shell ran commands: got output\n%s\nwant %q", out, "")
	}
}

// Every host has its own database at the backup's path, so the other hosts need the backup under a different name.
func TestRunbookFromTheDataThatItReplaces(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"data", "data/member/snap/db"} {
		source, other := newTestHost(t), newTestHost(t)
		source.mustRun("head -c -32 backup.db >data/member/snap/db")
		script := source.runbook(path)
		name := regexp.MustCompile(`backup-[0-9a-f]{8}\.db`).FindString(script)
		header, _, _ := strings.Cut(script, "\n{\n")
		expectInOrder(t, header, "Do not copy the backup into", "working directory of every other host as "+name)
		if strings.Contains(script, "same path") || strings.Contains(header, "Copy the backup and") {
			t.Errorf("%s: the script advises overwriting the other members' data:\n%s", path, script)
		}
		source.mustRun(script)
		other.expectRefusal(script, name+" differs")
		other.mustRun("cp " + shell.Path(source.dir) + "/data/member.old-*/snap/db " + name + "\n" + script)
		other.expectRestored(script, source.peerURL)
	}
}
