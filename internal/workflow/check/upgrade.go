package check

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// warnAboutUpgrade adds upgradeWarnings and settingWarnings to the backup's. Nobody takes a benchmark or a backup job for the test of an
// upgrade.
func (c *backupCheck) warnAboutUpgrade(ctx context.Context, isChosen bool) {
	if backup := c.Drill.Spec().UserBackup; spec.IsForBenchmark(backup) || spec.SavedFrom(backup) != nil {
		return
	}
	c.source.Warnings = append(c.source.Warnings, upgradeWarnings(c.source, c.origin.Versions(), c.Drill.RestoreEtcd().Version, isChosen)...)
	if isChosen {
		c.source.Warnings = append(c.source.Warnings, c.settingWarnings(ctx)...)
	}
}

// settingWarnings returns a warning if the tested build lacks settings of the member on this host, which the restored members do not get.
// It also names the settings that were not checked.
func (c *backupCheck) settingWarnings(ctx context.Context) (warnings []string) {
	settings := spec.MemberSettingsOf(c.Drill.Spec().UserBackup)
	version := c.Drill.RestoreEtcd().Version
	lacked, flagErr := c.undefinedFlags(ctx, settings.Flags)
	for i, name := range lacked {
		lacked[i] = "--" + name
	}
	if len(lacked) > 0 {
		warnings = append(warnings, fmt.Sprintf("the member on this host would not start on etcd %s, which does not have %s. "+
			"Remove or replace %s before you upgrade", version, english.WordSeries(lacked, "or"),
			english.PluralWord(len(lacked), "this flag", "these flags")))
	}
	var probes []string
	for _, name := range slices.Sorted(maps.Keys(settings.Others)) {
		probes = append(probes, name+"=0") // most types of flags accept this value
	}
	ignored, otherErr := c.undefinedFlags(ctx, probes)
	if len(ignored) > 0 {
		warnings = append(warnings, fmt.Sprintf("etcd %s has no setting for %s, and would ignore %s. If the member on this host relies on "+
			"%[3]s, replace %[3]s before you upgrade", version, describeOthers(ignored, settings.Others),
			english.PluralWord(len(ignored), "it", "them")))
	}
	if err := cmp.Or(flagErr, otherErr); err != nil {
		warnings = append(warnings, fmt.Sprintf("not all settings of the member on this host were checked: %v", err))
	}
	if len(settings.Unseen) > 0 {
		warnings = append(warnings, fmt.Sprintf("these settings of the member on this host were not checked against etcd %s: %s",
			version, strings.Join(settings.Unseen, "; ")))
	}
	return warnings
}

// undefinedFlags returns the names of those flags that the tested build does not have. Each flag has the form NAME=VALUE.
func (c *backupCheck) undefinedFlags(ctx context.Context, flags []string) (names []string, _ error) {
	s := c.Drill.Spec()
	rejections, err := c.Drill.FlagRejections(ctx, cmp.Or(s.RestoreEtcd, s.Etcd), flags)
	for _, rejection := range rejections {
		// Other rejections concern values, which may contain variables that only the supervisor expands.
		if _, name, isUndefined := strings.Cut(rejection, "not defined: -"); isUndefined {
			names = append(names, name)
		}
	}
	return names, err
}

// describeOthers lists some of spec.MemberSettings.Others. It mentions a file only after the last of its settings in a row.
func describeOthers(names []string, others map[string]string) string {
	var descriptions []string
	for i, name := range names {
		description := others[name]
		if setting, file, _ := strings.Cut(description, " in "); i+1 < len(names) && strings.HasSuffix(others[names[i+1]], " in "+file) {
			description = setting
		}
		descriptions = append(descriptions, description)
	}
	return english.WordSeries(descriptions, "or")
}

// upgradeWarnings returns the warnings for a backup that was restored on a newer minor version. A restore erases the defects that break an
// upgrade in place, so they are read from the backup's files. Unless the user has chosen the version, only defects cause warnings. running
// has the versions of the cluster's members, if they are known.
func upgradeWarnings(source recovery.Source, running []string, version string, isChosen bool) []string {
	tested := strings.TrimPrefix(semver.MajorMinor("v"+version), "v")
	written := cmp.Or(source.RecordedRelease(), "3.5") // later releases always record their version
	if !etcdversion.IsBefore(written, tested) {
		return nil
	}
	var obstacles []memberfiles.Obstacle
	isComplete := true
	if !etcdversion.UsesV2Store(tested) {
		obstacles, isComplete = upgradeObstacles(source)
	}
	if !isChosen && len(obstacles) == 0 {
		return nil
	}
	scope := fmt.Sprintf("this check tested a restore on etcd %s, and not an upgrade in place", tested)
	if !isComplete {
		hidden := "every member that an old restore has left in the database"
		if etcdversion.UsesV2Store(written) {
			hidden = "v2 content, and " + hidden
		}
		scope += ". Only a data directory with its complete WAL shows " + hidden +
			". Before you upgrade, stop one member at a time, and check a copy of its data directory"
	}
	var unmet []string
	if isChosen {
		unmet = unmetPreconditions(source, running, written, tested)
	}
	if isComplete && len(obstacles)+len(unmet) == 0 && !etcdversion.UsesV2Store(tested) {
		scope += ". The files show none of the known obstacles to that upgrade"
	}
	if oldest := scenario.OldestUpgradable(written, tested); oldest != "" && len(running) == 0 {
		scope += ". etcd supports the upgrade only if every member runs " + oldest + " or later, which a backup does not show"
	}
	warnings := append([]string{scope}, unmet...)
	for _, o := range obstacles {
		warnings = append(warnings, o.Problem+". "+o.Cure)
	}
	return warnings
}

// unmetPreconditions describes why etcd does not support the upgrade. A backup records only its minor version.
func unmetPreconditions(source recovery.Source, running []string, written, tested string) (reasons []string) {
	if len(running) == 0 {
		running = []string{written}
	}
	for _, version := range running {
		reasons = append(reasons, scenario.UnmetPreconditions(version, tested, source.AuthEnabled)...)
	}
	slices.Sort(reasons)
	return slices.Compact(reasons)
}

func upgradeObstacles(source recovery.Source) (_ []memberfiles.Obstacle, isComplete bool) {
	if layout, inDataDir := memberfiles.Around(source.Path); inDataDir {
		if files, err := memberfiles.Read(layout, nil); err == nil { // the offline check has warned about an unreadable WAL
			defer files.Close()
			return files.UpgradeObstacles(source)
		}
	}
	return new(memberfiles.Files).UpgradeObstacles(source)
}
