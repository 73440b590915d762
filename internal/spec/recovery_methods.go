package spec

import "github.com/etcd-drill/etcd-drill/recovery"

// RecoveryMethod is a recovery method that a comparison tries. Name is its --recovery value, except that "snapshot-after" corresponds to
// "snapshot".
type RecoveryMethod struct {
	Name   string
	Route  recovery.Route
	Source recovery.Kind
	Backup When
	Text   string
}

// RecoveryMethods returns the recovery methods that a comparison tries.
func RecoveryMethods() []RecoveryMethod {
	return []RecoveryMethod{
		{"restart", recovery.RouteRestart, recovery.SavedSnapshot, Before, recovery.RouteRestart.Text()},
		{"snapshot-after", recovery.RouteRestore, recovery.SavedSnapshot, After, "restore all members from a survivor's snapshot"},
		{"db", recovery.RouteRestore, recovery.DBCopy, After, "restore all members from a database copy, without a checksum"},
		{"seed", recovery.RouteSeed, recovery.SavedSnapshot, After, recovery.RouteSeed.Text()},
		{"force-new-cluster", recovery.RouteForce, recovery.SavedSnapshot, Before, recovery.RouteForce.Text()},
		{"replace", recovery.RouteReplace, recovery.SavedSnapshot, Before, recovery.RouteReplace.Text()},
		{"snapshot-before", recovery.RouteRestore, recovery.SavedSnapshot, Before, "restore all members from an earlier snapshot"},
	}
}

// Apply returns a copy of spec that uses this recovery method.
func (w RecoveryMethod) Apply(spec Spec) Spec {
	spec.Route = w.Route
	spec.Source = w.Source
	spec.Backup = w.Backup
	if w.Route == recovery.RouteSeed && spec.Check() != nil { // there is no survivor to save a snapshot from
		spec.Backup = Before
	}
	return spec
}
