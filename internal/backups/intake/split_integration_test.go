//go:build integration

package intake

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestSplitZipArchiveCanBeJoined(t *testing.T) {
	needs.Tool(t, "zip")
	for _, level := range []string{"-0", "-1"} {
		dir := t.TempDir()
		zip := exec.CommandContext(t.Context(), "zip", "-qj", level, "-s", "64k", dir+"/etcd.zip", "split.go", recoverytest.KubernetesSnapshot)
		if out, err := zip.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for _, given := range []string{".", "etcd.z01", "etcd.zip"} {
			_, err := Receive(t.Context(), Offer{Path: filepath.Join(dir, given), Dir: t.TempDir()})
			received, err := Receive(t.Context(), Offer{Path: "-", Stream: bytes.NewReader(joinedByHint(t, err)), Dir: t.TempDir()})
			if err != nil || recoverytest.DigestOf(t, received.Path) != kubernetesSHA256 {
				t.Errorf("%s: got error %v or different content, want the original snapshot", given, err)
			}
		}
	}
}

// joinedByHint runs the part of the suggested command that joins the parts, and returns its output.
func joinedByHint(t *testing.T, err error) []byte {
	t.Helper()
	if !errors.Is(err, recovery.ErrNotBackup) {
		t.Fatalf("got %v, want no verdict", err)
	}
	_, command, _ := strings.Cut(err.Error(), ": cat ")
	operands, ok := strings.CutSuffix(command, " | etcd-drill check -")
	if !ok {
		t.Fatalf("no command in: %v", err)
	}
	joined, err := exec.CommandContext(t.Context(), "sh", "-c", "cat "+operands).Output()
	if err != nil {
		t.Fatal(err)
	}
	return joined
}

func TestSplitBackupGetsAJoinCommand(t *testing.T) {
	data := recoverytest.ReadAll(t, "../../../recovery/testdata/k3s-snapshot")
	entry := packedFile{name: "a.db", data: data}
	var numbered []string
	for i := range 11 {
		numbered = append(numbered, fmt.Sprintf("etcd.part%d", i+1))
	}
	for format, whole := range map[string][]byte{
		"plain": data, "gzip": gzipped(t, data), "zstd": zstded(t, data), "lz4": lz4ed(t, data), "base64": base64d(data),
		"tar": tarred(t, entry), "tar.gz": gzipped(t, tarred(t, entry)), "zip": zipped(t, entry),
		"xz":    recoverytest.ReadAll(t, "testdata/k3s-snapshot.xz"),
		"bzip2": recoverytest.ReadAll(t, "testdata/k3s-snapshot.bz2"),
		"age":   append([]byte("age-encryption.org/v1\n"), bytes.Repeat([]byte{0xee}, 9000)...),
	} {
		for _, names := range [][]string{
			{"etcd.db.gz.aa", "etcd.db.gz.ab", "etcd.db.gz.ac"}, {"my etcd.00", "my etcd.01"}, {"etcd.001", "etcd.002", "etcd.003"},
			{"xaa", "xab", "xac", "xad", "xae"}, {"etcd-2025-12-20.part-aa", "etcd-2025-12-20.part-ab"}, {"etcd.db.1", "etcd.db.2"}, numbered,
			{"etcd-aa.tar", "etcd-ab.tar", "etcd-ac.tar"}, {"etcd.00.db.gz", "etcd.01.db.gz"},
		} {
			t.Run(format+" "+names[0], func(t *testing.T) {
				dir := t.TempDir()
				putFiles(t, dir, append(splitInto(whole, names...), other("etcd.sha256")))
				for _, given := range []string{".", names[0], names[len(names)-1]} {
					_, err := Receive(t.Context(), Offer{Path: filepath.Join(dir, given), Dir: t.TempDir()})
					if !bytes.Equal(joinedByHint(t, err), whole) {
						t.Errorf("%s: the command does not join the parts: %v", given, err)
					}
				}
			})
		}
	}
}
