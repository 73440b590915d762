package report_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/k8s/objectcount"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestJSONArraysAreNeverNull(t *testing.T) {
	bare := report.Report{
		Plan: &report.Plan{}, Outage: &evidence.Outage{}, Fence: &evidence.Fence{},
		Backup: &report.Backup{Kubernetes: &objectcount.Kubernetes{}},
	}
	for name, value := range map[string]any{
		"report": bare, "no report": report.Report{}, "summary": report.Summary{}, "drills": report.Summary{Drills: []report.Report{bare}},
		"comparison": report.Comparison{Outage: &evidence.Outage{}, Methods: []report.MethodResult{{}}}, "no comparison": report.Comparison{},
		"verdict": verdict.WithArrays(verdict.Verdict{}),
	} {
		encoded, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(encoded), "null") {
			t.Errorf("%s: got %s, want no null values", name, encoded)
		}
	}
}

func TestEveryFieldHasAStableName(t *testing.T) {
	for _, value := range []any{report.Report{}, report.Summary{}, report.RTO{}, report.Part{}, report.Plan{}, report.Skip{}} {
		typ := reflect.TypeOf(value)
		for field := range typ.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if field.IsExported() && (name == "" || strings.ToLower(name[:1]) != name[:1]) {
				t.Errorf("%s.%s has the JSON name %q, want one that starts in lowercase", typ.Name(), field.Name, name)
			}
		}
	}
}

func TestReadRejectsUnknownSchema(t *testing.T) {
	r := intactDrill()
	r.SchemaVersion = report.SchemaVersion + 1
	encoded, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := report.Read(bytes.NewReader(encoded)); !errors.Is(err, report.ErrSchema) {
		t.Errorf("got %v, want %v", err, report.ErrSchema)
	}
}
