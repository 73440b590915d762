package intake

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
)

func TestLossBetweenSamplesIsLocated(t *testing.T) {
	g := gomega.NewWithT(t)
	empty := filepath.Join(t.TempDir(), "empty.db")
	g.Expect(os.WriteFile(empty, make([]byte, 4096), 0o600)).To(gomega.Succeed())
	const backups, firstEmpty = 100, 37
	c := keyCounter{ctx: t.Context(), keys: map[*Backup]int64{}}
	for i := range backups {
		c.series = append(c.series, &Backup{db: empty})
		if i < firstEmpty {
			c.series[i].db = "../../../recovery/testdata/k3s-snapshot"
		}
	}
	c.count(c.series[0])
	c.count(c.series[backups-1])
	c.bisect(0, backups-1)
	g.Expect(c.keys[c.series[firstEmpty-1]]).To(gomega.BeNumerically(">", 0))
	g.Expect(c.keys).To(gomega.HaveKeyWithValue(gomega.BeIdenticalTo(c.series[firstEmpty]), gomega.BeZero()))
	g.Expect(len(c.keys)).To(gomega.BeNumerically("<", 10))
}
