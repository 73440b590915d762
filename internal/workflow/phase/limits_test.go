package phase

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
)

func TestMemberThatHitsResourceLimitExplainsTimeout(t *testing.T) {
	timeout := fmt.Errorf("%w: %w", readiness.ErrNotServing, context.DeadlineExceeded)
	limited := []harness.Ending{{Member: "m2", Code: 2, Log: "fatal error: newosproc"}}
	if err := attributeToLimit(timeout, limited); errors.Is(err, readiness.ErrNotServing) || !strings.Contains(err.Error(), "ulimit -u") {
		t.Errorf("resource limit: got %v, want an error that mentions ulimit -u and is not ErrNotServing", err)
	}
	panicked := []harness.Ending{{Member: "m2", Code: 2, Log: "panic: no such page"}}
	if err := attributeToLimit(timeout, panicked); !errors.Is(err, readiness.ErrNotServing) {
		t.Errorf("panic: got %v, want ErrNotServing", err)
	}
	if err := attributeToLimit(errors.Join(timeout, harness.ErrDiverged), limited); !errors.Is(err, readiness.ErrNotServing) {
		t.Errorf("resource limit and diverged data: got %v, want ErrNotServing", err)
	}
}
