package userscript

import (
	"os"
	"strings"
	"testing"
)

// Run must find endMark when it follows the last line directly. The lengths place it at or across a boundary of the reader's 4096-byte
// buffer, or of maxLineBytes.
func TestRunReturnsAfterLongUnterminatedLine(t *testing.T) {
	for _, length := range []string{"4080", "4095", "8163", "8190", "8191", "8192", "12287"} {
		if got, err := shellScript(t, "head -c "+length+` /dev/zero | tr '\0' x`).Run(t.Context()); !got.Success() || err != nil {
			t.Errorf("%s bytes: got exit code %d, %v; want 0", length, got.Code(), err)
		}
	}
}

func TestRunReadsBeyondALineThatEndsWithNUL(t *testing.T) {
	script := shellScript(t, `printf 'name\0\n'; seq 30000; echo last`)
	_, err := script.Run(t.Context())
	log, _ := os.ReadFile(script.Log)
	if err != nil || !strings.HasPrefix(string(log), "name\x00\n1\n") || !strings.HasSuffix(string(log), "\nlast\n") {
		t.Errorf("got the log %.10q ... %q, %v; want all of the output", log, log[max(len(log)-10, 0):], err)
	}
}
