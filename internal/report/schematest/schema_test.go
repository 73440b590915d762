package schematest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestSchemaRejectsInvalidReports(t *testing.T) {
	valid, err := json.Marshal(report.Report{SchemaVersion: report.SchemaVersion})
	if err != nil {
		t.Fatal(err)
	}
	if err := Validate(published, valid); err != nil {
		t.Fatal(err)
	}
	for old, invalid := range map[string]string{
		`"schemaVersion":1`:    `"schemaVersion":2`,
		`"totalNanoseconds":0`: `"totalNanoseconds":"5s"`,
		`"findings":[]`:        `"findings":[{}]`,
		`"writes":0`:           `"writes":0,"unlisted":0`,
	} {
		if Validate(published, []byte(strings.Replace(string(valid), old, invalid, 1))) == nil {
			t.Errorf("a report with %s was accepted", invalid)
		}
	}
}
