//go:build integration && nightly

package intake

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
)

func TestTooManyFilesAreRefusedByTheirNames(t *testing.T) {
	g := gomega.NewWithT(t)
	dir := t.TempDir()
	for i := range maxFiles + 1 {
		recoverytest.Check(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("etcd-%d.db", i)), nil, 0o600))
	}
	var err error
	allocations := testing.AllocsPerRun(1, func() { _, err = Receive(t.Context(), Offer{Path: dir}) })
	g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("more than 100000 files")))
	// Unlike the duration, the number of allocations does not depend on the machine's load.
	g.Expect(allocations/maxFiles).To(gomega.BeNumerically("<", 15), "the files were examined")
}
