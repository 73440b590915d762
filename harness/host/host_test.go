package host_test

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
)

func TestAtHandDoesNotBuildEtcd(t *testing.T) {
	chosen, err := host.Open(t.Context(), host.Config{Choice: host.Process, CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer chosen.Close() //nolint:errcheck // test cleanup
	var runtime harness.Runtime = chosen
	stocked, ok := runtime.(harness.Stocked)
	if !ok {
		t.Fatal("Chosen does not implement harness.Stocked")
	}
	if _, err := stocked.AtHand(t.Context(), "3.6"); !errors.Is(err, harness.ErrNotAtHand) {
		t.Errorf("got %v, want ErrNotAtHand", err)
	}
}
