package drill

import (
	"errors"
	"strings"
	"testing"
)

func TestOpenListsAllMissingOptions(t *testing.T) {
	d, err := Open(t.Context(), DefaultSpec(), Options{})
	if d != nil || !errors.Is(err, ErrUsage) {
		t.Fatalf("got %v, %v; want nil, ErrUsage", d, err)
	}
	for _, name := range []string{"Runtime", "CacheDir", "Folder", "StateDir", "Worker"} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("the error does not mention %s: %v", name, err)
		}
	}
}

func TestTimeRestoreRequiresABackup(t *testing.T) {
	_, err := TimeRestore(t.Context(), DefaultSpec(), Options{})
	if !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), "UserBackup") {
		t.Errorf("got %v, want a usage error about UserBackup", err)
	}
}
