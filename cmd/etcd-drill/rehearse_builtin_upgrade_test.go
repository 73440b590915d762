package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestUpgradeSuiteFitsEveryPath(t *testing.T) {
	t.Parallel()
	for path, wantSkipped := range map[string][]string{
		"3.5.21,3.6":               nil,
		"3.6.4,3.6":                nil,
		"3.7,3.7":                  nil,
		"3.5.19,3.5.37,3.6.18,3.7": nil,
		"3.4.23,3.4.37":            nil,
		"3.4.37,3.5":               {"builtin/upgrade/rollback.yaml"},
	} {
		r, flags := scenarioCommand(t, nil, "--scenario", "builtin/upgrade/", "--etcd", path)
		var err error
		if r.spec.Etcd, r.spec.IntermediateEtcd, r.spec.RestoreEtcd, err = spec.ParseBuilds(path, release.Parse); err != nil {
			t.Fatal(err)
		}
		set, err := r.loadScenarios(flags)
		if err != nil || len(set.files) != 4 {
			t.Fatalf("%s: got %d files and %v", path, len(set.files), err)
		}
		var skipped []string
		for _, file := range set.files {
			s, _, err := r.parseScenario(file, flags)
			if set.skip(s, explore.Machine{EtcdVersions: []string{s.Etcd, s.RestoreEtcd}}) != "" {
				skipped = append(skipped, file.name)
			}
			if isSkipped := slices.Contains(skipped, file.name); file.isSkipped != isSkipped || (err != nil) != isSkipped {
				t.Errorf("%s, %s: got the error %v, and isSkipped is %t", path, file.name, err, file.isSkipped)
			}
			if got, want := strings.Count(file.text, eachUpgrade+"  - upgrade: "), strings.Count(path, ","); got != want {
				t.Errorf("%s, %s: got the steps for %d upgrades, want %d", path, file.name, got, want)
			}
		}
		if !slices.Equal(skipped, wantSkipped) {
			t.Errorf("%s skips %q, want %q", path, skipped, wantSkipped)
		}
	}
}

func TestUpgradeSuiteRejectsMistakes(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"builtin/upgrade":               "--etcd 3.5,3.6",
		"builtin/upgrade/in-place.yaml": "--etcd 3.5,3.6",
		"builtin/upgrade/inplace.yaml":  "in-place.yaml",
		"builtin/upgrades":              "builtin/upgrade,",
	} {
		r, flags := scenarioCommand(t, nil, "--scenario", value)
		if _, err := r.loadScenarios(flags); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", value, err, want)
		}
	}
}

func TestUpgradeSuiteGrowsToItsOwnSize(t *testing.T) {
	t.Parallel()
	for members, isAccepted := range map[string]bool{"1": true, "3": true, "5": false} {
		r, flags := scenarioCommand(t, nil, "--scenario", "builtin/upgrade", "--members", members)
		r.spec.RestoreEtcd = release.Default
		set, err := r.loadScenarios(flags)
		if (err == nil) != isAccepted {
			t.Errorf("--members %s: got %v", members, err)
		}
		for _, file := range set.files {
			if _, _, err := r.parseScenario(file, flags); err != nil {
				t.Errorf("--members %s: %v", members, err)
			}
		}
	}
}
