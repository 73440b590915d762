package spec

import "github.com/etcd-drill/etcd-drill/recovery"

// Way is a recovery method that a comparison tries. Name is its --recovery value, except that "snapshot-after" corresponds to "snapshot".
type Way struct {
	Name   string
	Route  recovery.Route
	Source recovery.Kind
	Backup When
	Text   string
}

// Ways returns the recovery methods that a comparison tries.
func Ways() []Way {
	return []Way{
		{"restart", recovery.RouteRestart, recovery.SavedSnapshot, Before, recovery.RouteRestart.Text()},
		{"snapshot-after", recovery.RouteRestore, recovery.SavedSnapshot, After, "restore all members from a survivor's snapshot"},
		{"db", recovery.RouteRestore, recovery.DBCopy, After, "restore all members from a database copy, without a checksum"},
		{"seed", recovery.RouteSeed, recovery.SavedSnapshot, After, recovery.RouteSeed.Text()},
		{"force-new-cluster", recovery.RouteForce, recovery.SavedSnapshot, Before, recovery.RouteForce.Text()},
		{"replace", recovery.RouteReplace, recovery.SavedSnapshot, Before, recovery.RouteReplace.Text()},
		{"snapshot-before", recovery.RouteRestore, recovery.SavedSnapshot, Before, "restore all members from an earlier snapshot"},
	}
}

// In returns a copy of spec that uses this recovery method.
func (w Way) In(spec Spec) Spec {
	spec.Route = w.Route
	spec.Source = w.Source
	spec.Backup = w.Backup
	if w.Route == recovery.RouteSeed && spec.Check() != nil { // there is no survivor to save a snapshot from
		spec.Backup = Before
	}
	return spec
}
