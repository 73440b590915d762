package main

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// backup describes a generated backup. Each revision, starting at 2, puts a distinct key, so only compaction removes records.
type backup struct {
	name      string
	values    string // one letter per revision, starting at 2; a space is a compacted record, and + bumps the revision by a billion
	compacted int64  // the revision of the last compaction; 0 for none
	unhashed  bool   // has no checksum, like a copy of the database file
	member    string // space-separated member names; each gets a distinct ID
	index     uint64 // the consistent index; 0 for none
}

// write creates the backup file in dir.
func (b backup) write(t *testing.T, dir string) {
	t.Helper()
	path := filepath.Join(dir, b.name)
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error { return errors.Join(b.putMembers(tx), b.putRecords(tx), b.putMeta(tx)) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if !b.unhashed {
		appendSnapshotChecksum(t, path)
	}
}

// putMembers fills the "members" bucket. A backup without members has no such bucket.
func (b backup) putMembers(tx *bolt.Tx) error {
	for name := range strings.FieldsSeq(b.member) {
		members, err := tx.CreateBucketIfNotExists([]byte("members"))
		if err != nil {
			return err
		}
		id := crc32.ChecksumIEEE([]byte(name))
		memberJSON := fmt.Sprintf(`{"id":%d,"peerURLs":["http://%s:2380"],"name":%q}`, id, name, name)
		if err := members.Put(fmt.Appendf(nil, "%016x", id), []byte(memberJSON)); err != nil {
			return err
		}
	}
	return nil
}

// putRecords fills the "key" bucket from b.values.
func (b backup) putRecords(tx *bolt.Tx) error {
	records, err := tx.CreateBucket([]byte("key"))
	if err != nil {
		return err
	}
	revision := int64(1)
	for _, value := range b.values {
		switch value {
		case '+': // etcdutl stores a revision bump as an empty record
			revision += 1_000_000_000
			err = errors.Join(err, records.Put(encodeMainRevision(revision), nil))
		case ' ':
			revision++
		default:
			revision++
			key := encodeMainRevision(revision)
			record, marshalErr := proto.Marshal(&mvccpb.KeyValue{
				Key: key, Value: []byte(string(value)), CreateRevision: revision, ModRevision: revision, Version: 1,
			})
			err = errors.Join(err, marshalErr, records.Put(key, record))
		}
	}
	return err
}

// putMeta stores the consistent index and the compaction revision in the "meta" bucket.
func (b backup) putMeta(tx *bolt.Tx) error {
	meta, err := tx.CreateBucket([]byte("meta"))
	if err != nil {
		return err
	}
	if b.index > 0 {
		err = meta.Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, b.index))
	}
	if b.compacted > 0 {
		err = errors.Join(err, meta.Put([]byte("finishedCompactRev"), encodeMainRevision(b.compacted)))
	}
	return err
}

// encodeMainRevision returns a revision as etcd stores it: the big-endian main revision, an underscore, and an 8-byte sub-revision of 0.
func encodeMainRevision(revision int64) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(revision)), '_', 0, 0, 0, 0, 0, 0, 0, 0)
}

// appendSnapshotChecksum turns a database file into a snapshot by appending the SHA-256 checksum of its content.
func appendSnapshotChecksum(t *testing.T, path string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(data)
	if err := os.WriteFile(path, append(data, sum[:]...), 0o600); err != nil {
		t.Fatal(err)
	}
}

// truncatedValues, used as backup.values, makes TestInspectRecommendsTheNewestBackup truncate the file after writing it.
const truncatedValues = "cut"

func TestInspectRecommendsTheNewestBackup(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		backups []backup
		code    int
		first   string // the first file in the table
		want    string // "..." matches any text
	}{
		"same cluster": {[]backup{{name: "a", values: "abc"}, {name: "b", values: "abcde"}}, exitPassed, "b",
			"2 revisions behind\nRestore every member from b. "},
		"two clusters": {
			[]backup{{name: "a", values: "abcdefgh", member: "m1"}, {name: "b", values: "auvwx", member: "other"}}, exitNoVerdict, "a",
			"different members\nNo backup was chosen...a or b",
		},
		"two clusters without members": {
			[]backup{{name: "a", values: "abcde"}, {name: "b", values: "axc"}}, exitNoVerdict, "a",
			"diverges at revision 3\nNo backup was chosen...a or b",
		},
		"restored in place between the backups": {
			[]backup{{name: "2026-12-18.db", values: "abcdefgh", member: "m1"}, {name: "2026-12-19.db", values: "abcdexy", member: "m1"}},
			exitPassed, "2026-12-19.db", "\nWarning: ...abandoned...2026-12-18.db...\nRestore every member from 2026-12-19.db. ",
		},
		"a new user, which advances only the Raft index": {
			[]backup{{name: "a", values: "abc", member: "m1", index: 20}, {name: "b", values: "abc", member: "m1", index: 22}}, exitPassed, "b",
			"no difference\nRestore every member from b. ",
		},
		"after a compaction": {
			[]backup{{name: "a", values: "abc"}, {name: "b", values: "   de", compacted: 5}}, exitPassed, "b",
			"no history in common\nRestore every member from b. ",
		},
		"a newer copy without a checksum": {
			[]backup{{name: "copy", values: "abcde", unhashed: true}, {name: "saved", values: "abc"}}, exitPassed, "copy",
			"Warning: ...checksum...\nRestore every member from copy. ",
		},
		"the newest has no keys": {
			[]backup{{name: "2026-12-18.db", values: "abc"}, {name: "2026-12-19.db"}}, exitNoVerdict, "2026-12-19.db",
			"Restore every member from 2026-12-18.db. ",
		},
		"an emptied cluster": {
			[]backup{{name: "2026-12-18.db", values: "abc", member: "m1"}, {name: "2026-12-19.db", values: "x", member: "m1"}},
			exitNoVerdict, "2026-12-19.db", "Restore every member from 2026-12-18.db. ",
		},
		"all keys have turned over": {
			[]backup{{name: "2026-12-18.db", values: "abc", member: "m1"}, {name: "2026-12-19.db", values: "    xyz", compacted: 6, member: "m1"}},
			exitPassed, "2026-12-19.db", "no history in common\nRestore every member from 2026-12-19.db. ",
		},
		"the newest is corrupt": {
			[]backup{{name: "2026-12-18.db", values: "abc"}, {name: "2026-12-19.db", values: truncatedValues}}, exitFailed, "2026-12-19.db",
			"2026-12-19.db is the newest backup, but it cannot be restored.\nRestore every member from 2026-12-18.db. ",
		},
		"an older one is corrupt": {
			[]backup{{name: "2026-12-18.db", values: truncatedValues}, {name: "2026-12-19.db", values: "abc"}}, exitPassed, "2026-12-19.db",
			recovery.ErrTruncated.Error(),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := program(t, "inspect")
			for _, b := range c.backups {
				cmd.Args = append(cmd.Args, b.name)
				b.write(t, cmd.Dir)
				if b.values == truncatedValues {
					if err := os.Truncate(filepath.Join(cmd.Dir, b.name), 12<<10); err != nil { // three 4 KiB pages
						t.Fatal(err)
					}
				}
			}
			out, _ := cmd.Output() // the exit code is checked below
			_, rows, _ := strings.Cut(string(out), "\n")
			if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.HasPrefix(rows, c.first+" ") {
				t.Errorf("got exit code %d, want %d with %s in the first row:\n%s", code, c.code, c.first, out)
			}
			expectInOrder(t, rows, strings.Split(c.want, "...")...)
		})
	}
}

// TestCommandsAgreeOnNewestBackup uses copies from before and after a restore.
func TestCommandsAgreeOnNewestBackup(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"inspect", "runbook", "check"} {
		cmd := program(t, command, ".")
		cmd.Env = append(cmd.Env, "ETCD_DRILL_RUNTIME=process", "ETCD_DRILL_STATE_DIR="+t.TempDir())
		backup{name: "Sun.db", values: "abcdefgh", member: "m1"}.write(t, cmd.Dir)
		backup{name: "Mon.db", values: "abcdexy", member: "m1"}.write(t, cmd.Dir)
		out, _ := cmd.CombinedOutput() // the exit code is checked below
		if cmd.ProcessState.ExitCode() != exitNoVerdict || !strings.Contains(string(out), "Sun.db or Mon.db") {
			t.Errorf("%s: got %v\n%s\nwant exit code %v and %q", command, cmd.ProcessState, out, exitNoVerdict, "Sun.db or Mon.db")
		}
	}
}

func TestInspectObjectsToAMissingRevision(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", "torn")
	backup{name: "torn", values: "ab de", unhashed: true}.write(t, cmd.Dir)
	out, err := cmd.Output()
	if want := "inconsistent: revision 4"; cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), want) {
		t.Errorf("got %v\n%s\nwant exit code 1 and %q", err, out, want)
	}
}

func TestInspectQuotesCommand(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", "my backup")
	backup{name: "my backup", values: "ab"}.write(t, cmd.Dir)
	if out, err := cmd.Output(); err != nil || !strings.Contains(string(out), " etcd-drill runbook 'my backup'\n") {
		t.Errorf("got %v\n%s\nwant %q", err, out, " etcd-drill runbook 'my backup'\n")
	}
}

func TestInspectQuotesLineBreaks(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", "my\nbackup", "-last.db")
	cmd.Args = slices.Insert(cmd.Args, 2, "--")
	backup{name: "my\nbackup", values: "abc"}.write(t, cmd.Dir)
	backup{name: "-last.db", values: "ab"}.write(t, cmd.Dir)
	out, err := cmd.Output()
	for _, want := range []string{"\n$'my\\nbackup'  ", ` etcd-drill runbook $'my\nbackup'`, "\n-last.db       "} {
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%q is missing: got %v\n%s\nwant output containing %q", want, err, out, want)
		}
	}
}

func TestInspectWarnsOfACorruptCluster(t *testing.T) {
	t.Parallel()
	row := backupRow{Source: &recovery.Source{Alarms: []ledger.Alarm{{Type: "CORRUPT"}}}}
	if warnings := row.warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], "CORRUPT") {
		t.Errorf("got warnings %q, want one that mentions CORRUPT", warnings)
	}
}

func TestInterruptedInspectShowsPartialResults(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", "monday", "pipe")
	backup{name: "monday", values: "abc"}.write(t, cmd.Dir)
	if err := syscall.Mkfifo(filepath.Join(cmd.Dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd.Stdout = &out
	progress, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		if text := lines.Text(); strings.HasPrefix(text, "checking") && strings.HasSuffix(text, " pipe") {
			if err := cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
		}
	}
	_ = cmd.Wait() // the exit code is checked below
	if code := cmd.ProcessState.ExitCode(); code != exitInterrupted || !strings.Contains(out.String(), "\nmonday  ") ||
		!strings.Contains(out.String(), "interrupted after checking 1 of 2 backups") {
		t.Errorf("got exit code %d and output\n%s\nwant exitInterrupted and the result for the first backup", code, out.String())
	}
}

func TestTempDirErrorIsNotBlamedOnBackup(t *testing.T) {
	t.Parallel()
	backup, err := filepath.Abs("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err != nil {
		t.Fatal(err)
	}
	missing := filepath.Join(t.TempDir(), "missing")
	cmd := program(t, "inspect", backup)
	cmd.Env = append(cmd.Env, "TMPDIR="+missing)
	out, err := cmd.CombinedOutput()
	output := string(out)
	if code := cmd.ProcessState.ExitCode(); err == nil || code != exitNoVerdict || !strings.Contains(output, missing) ||
		!strings.Contains(output, "$TMPDIR") || strings.Contains(output, backup) {
		t.Errorf("got exit code %d and output\n%s\nwant exitNoVerdict and an error about $TMPDIR, not about the backup", code, output)
	}
}

func TestCommandsListTheAlternativesToARestore(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"inspect", "runbook"} {
		cmd := program(t, command, "backup.db")
		backup{name: "backup.db", values: "abc", member: "m1"}.write(t, cmd.Dir)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		unwrapped := strings.ReplaceAll(string(out), "\n# ", " ")
		expectInOrder(t, unwrapped, "restart the members", "replace that member", "etcd-drill open", "etcd-drill restore")
	}
}
