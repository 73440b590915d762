package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
)

// startObstacles returns the reasons why etcd 3.6 may exit on this host's files, unless an older etcd is known to be installed.
func (h Host) startObstacles() []memberfiles.Obstacle {
	if etcdversion.UsesV2Store(h.Version) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.Data.Obstacles), func(o memberfiles.Obstacle) bool { return !o.MayPreventStart() })
}

// upgradeNotes names those reasons whatever the advice is, because a replacement receives the same content from the leader.
func (h Host) upgradeNotes() (notes []string) {
	for _, o := range h.startObstacles() {
		notes = append(notes, fmt.Sprintf("On this host, %s. %s.", o.Problem, o.Cure))
	}
	return notes
}

// startOldBuild advises on a stopped member that has startObstacles. blamesData is the step that leads to its replacement.
func (c cluster) startOldBuild(blamesData Step) []Step {
	h := c.Host
	old := "etcd " + cmp.Or(strings.TrimSuffix(h.Data.Version, ".0"), "3.5")
	cause := fmt.Sprintf("%s However, its %s can keep etcd 3.6 and later from starting, and a replacement can fail in the same way.",
		c.describeStopped(), h.startObstacles()[0].Kind)
	if h.Version != "" {
		start := c.start("start", fmt.Sprintf("Once you have installed the previous build of %s again, start it.", old))
		start.Alternative = true
		return []Step{{Text: fmt.Sprintf("%s This host has etcd %s.", cause, h.Version)}, start, c.again()}
	}
	start := c.start("start", fmt.Sprintf("%s If you have upgraded it, install the previous build of %s again. Then start it.", cause, old))
	blamesData.Text = fmt.Sprintf("Only if %s fails too, and its log%s blames its data:", old, c.logCommand())
	return slices.Concat([]Step{start}, c.alarmSteps(), []Step{blamesData, c.again()})
}

// versionToJoin returns the oldest minor version among the other healthy members, or "". The cluster version rises to it once the
// newcomer's old entry has been removed, and an older etcd cannot join (isCompatibleWithVers in etcd's server/etcdserver/cluster_util.go).
func (c cluster) versionToJoin(newcomer Member) (oldest string) {
	for _, m := range c.members.without(newcomer).in(Serving) {
		minor := strings.TrimPrefix(semver.MajorMinor("v"+m.response.Status.Version), "v")
		if minor != "" && (oldest == "" || etcdversion.IsBefore(minor, oldest)) {
			oldest = minor
		}
	}
	return oldest
}

// installedVersion returns the etcd version on a member's host, or "".
func (c cluster) installedVersion(m Member) string {
	if m.Local {
		return cmp.Or(c.Host.Version, m.response.Status.Version)
	}
	return m.response.Status.Version
}

// requireVersion keeps a member from being replaced by an etcd that is too old to join.
func (c cluster) requireVersion(e effect) []Step {
	installed, needed := c.installedVersion(e.newcomer), c.versionToJoin(e.newcomer)
	if needed == "" || !etcdversion.IsBefore(installed, needed) {
		return nil
	}
	return []Step{{Text: fmt.Sprintf("%s could not join, because its host has etcd %s, and the other members run etcd %s. Install etcd "+
		"%[3]s there first. Any data that the member still has may then be usable.", e.newcomer.Name, installed, needed)}, c.again()}
}

// versionHint returns the sentence that replaces requireVersion if the version on a member's host is unknown, or "".
func (c cluster) versionHint(newcomer Member) string {
	if needed := c.versionToJoin(newcomer); needed != "" && c.installedVersion(newcomer) == "" {
		return fmt.Sprintf(" It can join only with etcd %s or later.", needed)
	}
	return ""
}
