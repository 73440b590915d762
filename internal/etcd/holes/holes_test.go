package holes

import (
	"os"
	"slices"
	"testing"
)

func TestRecordIsFoundByDigestOnly(t *testing.T) {
	dir := t.TempDir()
	want := []Range{{From: 2, To: 6}, {From: 9, To: 9}}
	if err := Record(dir, "aa", want); err != nil {
		t.Fatal(err)
	}
	if got, err := Find(dir, "aa"); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
	if got, err := Find(dir, "bb"); err != nil || got != nil {
		t.Errorf("got %v and %v for a different snapshot", got, err)
	}
}

func TestUnreadableRecordIsNotTakenForNone(t *testing.T) {
	dir := t.TempDir()
	if err := Record(dir, "aa", []Range{{From: 2, To: 6}}); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"", "null", "[]", `[{"from":2,`} {
		if err := os.WriteFile(recordPath(dir, "aa"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Find(dir, "aa"); err == nil {
			t.Errorf("got no error for the record %q", content)
		}
	}
}
