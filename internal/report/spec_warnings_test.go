package report

import (
	"bytes"
	"slices"
	"testing"
)

func TestSpecWarningsAreStored(t *testing.T) {
	want := []string{"Spec.Quiet has no effect"}
	var stored bytes.Buffer
	if err := WriteJSON(&stored, WithSpecWarnings(Report{SchemaVersion: SchemaVersion}, want)); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(&stored); err != nil || !slices.Equal(got.warnings(), want) {
		t.Errorf("got %q, %v; want %q", got.warnings(), err, want)
	}
}
