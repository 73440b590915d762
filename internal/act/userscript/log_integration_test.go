//go:build integration

package userscript

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

func TestLogIsBounded(t *testing.T) {
	for name, lines := range map[string]string{
		"one long line": `head -c 20000000 /dev/zero | tr '\0' x; echo`,
		"many lines":    `yes "$(printf %0999d 0)" | head -n 20000`,
		"many steps":    `yes "::step::$(printf %0999d 0)" | head -n 5000`,
		"split secret":  `head -c 8185 /dev/zero | tr '\0' x; echo hunter2hunter2`, // maxLineBytes cuts the secret in half
	} {
		var stepBytes atomic.Int64
		script := shellScript(t, "echo first; "+lines+"; printf last")
		script.Masker = new(secret.Masker).Learn(nil, nil, "hunter2hunter2")
		script.Step = func(name string) { stepBytes.Add(int64(len(name))) }
		if got, err := script.Run(t.Context()); !got.Success() || err != nil {
			t.Fatalf("%s: got exit code %d, %v; want 0", name, got.Code(), err)
		}
		data, err := os.ReadFile(script.Log)
		if err != nil {
			t.Fatal(err)
		}
		log := string(data)
		if len(log) > 4<<20 || stepBytes.Load() > 1<<20 {
			t.Errorf("%s: got %d bytes of log and %d bytes of step names, want at most 4 MiB and 1 MiB", name, len(log), stepBytes.Load())
		}
		if !strings.HasPrefix(log, "first\n") || !strings.HasSuffix(log, "\nlast") || strings.Contains(log, "hunter") {
			t.Errorf("%s: got log %.20q ... %q, want the first and last lines and no secret", name, log, log[max(len(log)-40, 0):])
		}
	}
}
