//go:build integration

package intake

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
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
