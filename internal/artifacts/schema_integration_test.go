//go:build integration

package artifacts

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report/schematest"
)

func TestReleasedReportsMatchTheSchema(t *testing.T) {
	for release, runs := range releasedResults() {
		dir := extract(t, release)
		for run := range runs {
			stored, err := os.ReadFile(filepath.Join(dir, run, "report.json"))
			if err == nil {
				err = schematest.Validate("../../docs/report.schema.json", stored)
			}
			if err != nil {
				t.Errorf("%s %s: %v", release, run, err)
			}
		}
	}
}
