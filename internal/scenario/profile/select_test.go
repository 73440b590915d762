package profile_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
)

func TestSelect(t *testing.T) {
	current := func(flag string) bool { return !strings.HasPrefix(flag, "experimental-") }
	old := func(flag string) bool { return !current(flag) }
	const (
		initial  = "feature-gates=InitialCorruptCheck=true"
		progress = "watch-progress-notify-interval=5s"
		rest     = "feature-gates=StopGRPCServiceOnDefrag=true bootstrap-defrag-threshold-megabytes=1"
	)
	for name, c := range map[string]struct {
		profile, version, flags string
		accepts                 func(string) bool
		want                    string
		skipped                 int
	}{
		"current spelling": {profile.Kubeadm, "3.7.5", "", current, initial + " " + progress, 0},
		"old spelling":     {profile.Kubeadm, "3.5.37", "", old, "experimental-initial-corrupt-check=true experimental-" + progress, 0},
		"too old":          {profile.Kubeadm, "3.5.9", "", old, "experimental-" + progress, 1},
		"lacks a gate":     {profile.Kubeadm, "3.8.0-alpha.0", "", func(flag string) bool { return flag == progress }, progress, 1},
		"user's flag":      {profile.Kubeadm, "3.7.5", "--watch-progress-notify-interval=1s", current, initial, 0},
		"user's old flags": {
			profile.Kubeadm, "3.6.1", "--experimental-initial-corrupt-check experimental-watch-progress-notify-interval=1s", current, "", 0,
		},
		"user's gate":       {profile.Kubeadm, "3.7.5", "feature-gates=A=true,InitialCorruptCheck=false", current, progress, 0},
		"a different gate":  {profile.Kubeadm, "3.7.5", "feature-gates=CompactHashCheck=false", current, initial + " " + progress, 0},
		"prerequisite off":  {profile.Maintenance, "3.7.5", "feature-gates=LeaseCheckpoint=false", current, rest, 1},
		"no authentication": {profile.JWT, "3.7.5", "", current, "", 1},
		"longer name": {
			profile.Maintenance, "3.7.5", "feature-gates=LeaseCheckpointPersist=false", current, "feature-gates=LeaseCheckpoint=true " + rest, 0,
		},
	} {
		accepts := func(flag string) (bool, error) { return c.accepts(flag), nil }
		got, err := profile.Select(c.profile, profile.Cluster{Versions: []string{c.version}, Flags: strings.Fields(c.flags), Accepts: accepts})
		if err != nil || !slices.Equal(got.Flags, strings.Fields(c.want)) || len(got.Skipped) != c.skipped {
			t.Errorf("%s: got %q, %v; want %q and %d skipped", name, got, err, c.want, c.skipped)
		}
	}
}

func TestSelectFailsIfEtcdCannotBeAsked(t *testing.T) {
	failure := errors.New("no node")
	_, err := profile.Select(profile.Kubeadm, profile.Cluster{Accepts: func(string) (bool, error) { return false, failure }})
	if !errors.Is(err, failure) {
		t.Errorf("got %v, want the error", err)
	}
}
