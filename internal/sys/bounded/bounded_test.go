package bounded

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLimitIsInclusive(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	for limit, want := range map[Limit]error{4: ErrTooLarge, 5: nil} {
		file, fileErr := ReadFile(path, limit)
		stream, streamErr := ReadAll(strings.NewReader("12345"), limit)
		if !errors.Is(fileErr, want) || !errors.Is(streamErr, want) || want == nil && string(file)+string(stream) != "1234512345" {
			t.Errorf("limit %d: got %q, %v and %q, %v; want the error %v", limit, file, fileErr, stream, streamErr, want)
		}
	}
}

func TestEndlessFileIsRefused(t *testing.T) {
	const want = "read /dev/zero: larger than the limit of 4.0 MiB"
	if _, err := ReadFile("/dev/zero", Text); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
