package collect

import (
	"strings"
	"testing"
	"time"
)

func TestCommonestWarningSkipsOldAndRoutineOnes(t *testing.T) {
	log := strings.Repeat(`{"level":"warn","ts":"2025-01-01T10:00:00.5+0100","msg":"old"}`+"\n", 5) +
		strings.Repeat(`{"level":"info","ts":"2025-01-01T10:00:00.5Z","msg":"normal"}`+"\n", 4) +
		strings.Repeat(`{"level":"warn","ts":"2025-01-01T10:00:00.5Z","msg":"failed to promote","error":"denied"}`+"\n", 2) +
		strings.Repeat(`{"level":"warn","ts":"2025-01-01T10:00:00.5Z","msg":"apply request took too long"}`+"\n", 3) +
		`{"level":"warn","ts":"2025-01-01T10:00:01Z","msg":"a rare one"}` + "\nnot JSON\n"
	counts := warningCounts{}
	counts.add(strings.NewReader(log), time.Date(2025, 1, 1, 10, 0, 0, 0, time.UTC))
	if got, want := counts.String(), `"failed to promote: denied" (2 times)`; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
