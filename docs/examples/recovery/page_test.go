package recovery_test

import (
	"bytes"
	"os"
	"testing"
)

func TestThePageShowsTheseFiles(t *testing.T) {
	page, err := os.ReadFile("../../own-recovery.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, start := range map[string]string{"save.sh": "#!", "restore-member.sh": "#!", "recovery_test.go": "etcd := "} {
		text, err := os.ReadFile(name)
		if _, shown, found := bytes.Cut(text, []byte(start)); !found || !bytes.Contains(page, shown) {
			t.Errorf("the page does not show %s as it is (%v)", name, err)
		}
	}
}
