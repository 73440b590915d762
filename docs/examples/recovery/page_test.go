package recovery_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestThePageShowsTheseFiles(t *testing.T) {
	page, err := os.ReadFile("../../own-recovery.md")
	if err != nil {
		t.Fatal(err)
	}
	starts := map[string]string{"recovery_nightly_test.go": "func Test"}
	scripts, _ := filepath.Glob("*.sh") // the pattern is valid
	for _, name := range scripts {
		starts[name] = "#!"
	}
	for name, start := range starts {
		text, err := os.ReadFile(name)
		if _, shown, found := bytes.Cut(text, []byte(start)); !found || !bytes.Contains(page, shown) {
			t.Errorf("the page does not show %s as it is (%v)", name, err)
		}
	}
}
