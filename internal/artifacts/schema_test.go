package artifacts

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report/schematest"
)

func TestReleasedReportsMatchTheSchema(t *testing.T) {
	schema, err := schematest.Load("../../docs/report.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	for release, runs := range releasedResults() {
		dir := extract(t, release)
		for run := range runs {
			stored, err := os.ReadFile(filepath.Join(dir, run, "report.json"))
			if err == nil {
				err = schema.Validate(stored)
			}
			if err != nil {
				t.Errorf("%s %s: %v", release, run, err)
			}
		}
	}
}
