package spec

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// CheckBuilds returns an error if what is known about the spec's builds rules out its flags, its restore or one of its steps. A run makes
// the same checks once it has prepared the builds.
func CheckBuilds(s Spec, builds []scenario.Build) error {
	for _, build := range builds {
		for setting := range strings.FieldsSeq(s.EtcdFlags) {
			if build.Rejects[setting] != "" {
				return build.CheckFlag(setting)
			}
		}
	}
	original := builds[0].Version
	restored := builds[len(builds)-1].Version
	if s.Scenario != "" {
		parsed, err := ParseScenario(s)
		if err != nil {
			return err
		}
		parsed.Setup.Builds = builds
		if err := parsed.Check(s.Members); err != nil {
			return err
		}
		for _, step := range parsed.Steps {
			if err := CheckStepBump(step, original, restored); err != nil {
				return scenario.ErrorAt(step.Line, err)
			}
		}
	}
	if err := CheckBump(s, restored); err != nil || restored == "" {
		return err
	}
	return CheckRestoreVersion(s, original, restored)
}

// CheckRestoreVersion rejects a restore that etcd would not start on. etcd 3.6 and later record their minor version in the database.
func CheckRestoreVersion(s Spec, original, restored string) error {
	if !s.RouteOrDefault().NeedsSource() {
		return nil
	}
	_, err := recovery.CheckVersion(StorageVersion(original), restored)
	return err
}

// CheckBump returns an error if the spec has a revision bump that the restore's etcd version cannot apply.
func CheckBump(s Spec, restored string) error {
	if s.App != nil { // the bump is the default
		return checkVersionBumps(restored, s.BumpRevision, "Specify --no-bump")
	}
	return checkVersionBumps(restored, s.BumpRevision, "Remove --bump-revision")
}

// CheckStepBump is like CheckBump, for a step that restores with one of the two versions.
func CheckStepBump(step scenario.Step, original, restored string) error {
	if step.RestoresOriginalEtcd() {
		restored = original
	}
	return checkVersionBumps(restored, step.Bump, "Restore without a bump")
}

func checkVersionBumps(version string, bump uint64, remedy string) error {
	if bump > 0 && etcdversion.LacksBump(version) {
		return problem.Next(fmt.Errorf("etcd %s cannot bump the revision, because its restore command has no --bump-revision flag", version),
			"%s, or use etcd 3.5.10 or later", remedy)
	}
	return nil
}
