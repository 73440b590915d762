package drill

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestMemberThatHitsResourceLimitExplainsTimeout(t *testing.T) {
	timeout := fmt.Errorf("%w: %w", ErrNotServing, context.DeadlineExceeded)
	limited := []harness.Ending{{Member: "m2", Code: 2, Log: "fatal error: newosproc"}}
	if err := attributeToLimit(timeout, limited); errors.Is(err, ErrNotServing) || !strings.Contains(err.Error(), "ulimit -u") {
		t.Errorf("a limit counts against the recovery: %v", err)
	}
	panicked := []harness.Ending{{Member: "m2", Code: 2, Log: "panic: no such page"}}
	if err := attributeToLimit(timeout, panicked); !errors.Is(err, ErrNotServing) {
		t.Errorf("a panic does not count against the recovery: %v", err)
	}
	if err := attributeToLimit(errors.Join(timeout, harness.ErrDiverged), limited); !errors.Is(err, ErrNotServing) {
		t.Errorf("a limit hides diverged data: %v", err)
	}
}
