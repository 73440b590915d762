package scenario

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// guide has the preconditions of one of etcd's guides for a rolling change between two minor versions.
type guide struct {
	from, to int
	// minPatch is the first supported patch release of the older minor version.
	minPatch int
	// excludesAuth is set if the change is not supported with authentication.
	excludesAuth bool
	// flag is an etcd flag that the guide uses instead of "etcdctl downgrade enable".
	flag string
	page string // below guidesURL
}

const guidesURL = "https://etcd.io/docs/"

// guides returns the guides that have preconditions for the builds or the settings. docs/upgrade-recovery.md lists them. The guide for 3.6
// also rules out v2 data, which a rehearsal's cluster never has.
func guides() []guide {
	return []guide{
		{from: 4, to: 5, excludesAuth: true, page: "v3.5/upgrades/upgrade_3_5/"},
		{from: 5, to: 6, minPatch: 32, page: "v3.6/upgrades/upgrade_3_6/"},
		{from: 6, to: 7, minPatch: 11, page: "v3.7/upgrades/upgrade_3_7/"},
		{from: 5, to: 4, minPatch: 32, excludesAuth: true, flag: "--next-cluster-version-compatible", page: "v3.5/downgrades/downgrade_3_5/"},
	}
}

// guideFor returns the guide for a change between two minor versions, or the zero value, which has no preconditions.
func guideFor(from, to int) guide {
	all := guides()
	if i := slices.IndexFunc(all, func(g guide) bool { return g.from == from && g.to == to }); i >= 0 {
		return all[i]
	}
	return guide{}
}

// skipsMinor reports whether a change between two minor versions skips one, which etcd does not support.
func skipsMinor(from, to int) bool { return to > from+1 }

// OldestUpgradable returns the first release of a version's minor version that etcd can upgrade to the target version, or "" if the patch
// release does not matter.
func OldestUpgradable(version, target string) string {
	if g := guideFor(Minor(version), Minor(target)); g.to > g.from && g.minPatch > 0 {
		return fmt.Sprintf("3.%d.%d", g.from, g.minPatch)
	}
	return ""
}

// Precondition is a requirement of etcd's upgrade guides that a cluster does not meet.
type Precondition struct{ Problem, Remedy string }

// String returns the problem and the remedy as two sentences.
func (p Precondition) String() string { return p.Problem + ". " + p.Remedy }

// UnmetPreconditions describes why etcd does not support an upgrade to the target version while a member runs the given one. A version
// without a patch number stands for the latest release.
func UnmetPreconditions(version, target string, hasAuth bool) (unmet []Precondition) {
	if Minor(target) <= Minor(version) {
		return nil
	}
	if from, to := Minor(version), Minor(target); from > 0 && skipsMinor(from, to) {
		return []Precondition{{
			Problem: fmt.Sprintf("etcd does not support an upgrade from 3.%d to 3.%d, because it skips a minor version", from, to),
			Remedy:  fmt.Sprintf("Upgrade every member to 3.%d first", from+1),
		}}
	}
	g := guideFor(Minor(version), Minor(target))
	var patch int
	if _, err := fmt.Sscanf(version, "3.%d.%d", new(int), &patch); err == nil && patch < g.minPatch {
		unmet = append(unmet, Precondition{
			Problem: fmt.Sprintf("etcd does not support an upgrade from %s to 3.%d", version, g.to),
			Remedy:  fmt.Sprintf("Update every member to %s or later first. See %s", OldestUpgradable(version, target), guidesURL+g.page),
		})
	}
	if hasAuth && g.excludesAuth {
		unmet = append(unmet, Precondition{
			Problem: fmt.Sprintf("etcd does not support a rolling upgrade from 3.%d to 3.%d while authentication is enabled", g.from, g.to),
			Remedy:  "See " + guidesURL + g.page,
		})
	}
	return unmet
}

// CheckLowering returns an error if steps cannot downgrade a cluster with the given minor version to the previous one.
func CheckLowering(minor int) error {
	if etcdversion.CanDowngrade(etcdversion.OfMinor(minor)) {
		return nil
	}
	err := fmt.Errorf("etcd 3.%d cannot lower the cluster version with `etcdctl downgrade`", minor)
	if g := guideFor(minor, minor-1); g.flag != "" {
		return fmt.Errorf("%w, and etcd-drill does not rehearse the downgrade to 3.%d.%d or later with %s (%s)",
			err, g.to, g.minPatch, g.flag, guidesURL+g.page)
	}
	return err
}
