package spec

import "github.com/etcd-drill/etcd-drill/recovery"

// RecoveryMethod is one of the ways to recover from a disaster that a comparison tries. Route, Source and Backup are the values for the
// Spec fields with the same names. Name is the --recovery value, except that "snapshot-after" corresponds to "snapshot".
type RecoveryMethod struct {
	Name   string
	Route  recovery.Route
	Source recovery.Kind
	Backup When
	Text   string // a one-line description
}

// RecoveryMethods returns the recovery methods that a comparison tries.
func RecoveryMethods() []RecoveryMethod {
	return []RecoveryMethod{
		{
			Name:   "restart",
			Route:  recovery.RouteRestart,
			Source: recovery.SavedSnapshot,
			Backup: Before,
			Text:   recovery.RouteRestart.Text(),
		},
		{
			Name:   "snapshot-after",
			Route:  recovery.RouteRestore,
			Source: recovery.SavedSnapshot,
			Backup: After,
			Text:   "restore all members from a survivor's snapshot",
		},
		{
			Name:   "db",
			Route:  recovery.RouteRestore,
			Source: recovery.DBCopy,
			Backup: After,
			Text:   "restore all members from a database copy, without a checksum",
		},
		{
			Name:   "seed",
			Route:  recovery.RouteSeed,
			Source: recovery.SavedSnapshot,
			Backup: After,
			Text:   "restore one member from a snapshot, then add the others as voters",
		},
		{
			Name:   "force-new-cluster",
			Route:  recovery.RouteForce,
			Source: recovery.SavedSnapshot,
			Backup: Before,
			Text:   recovery.RouteForce.Text(),
		},
		{
			Name:   "replace",
			Route:  recovery.RouteReplace,
			Source: recovery.SavedSnapshot,
			Backup: Before,
			Text:   recovery.RouteReplace.Text(),
		},
		{
			Name:   "snapshot-before",
			Route:  recovery.RouteRestore,
			Source: recovery.SavedSnapshot,
			Backup: Before,
			Text:   "restore all members from an earlier snapshot",
		},
		{
			Name:   "replay",
			Route:  recovery.RouteReplay,
			Source: recovery.SavedSnapshot,
			Backup: Before,
			Text:   recovery.RouteReplay.Text(),
		},
	}
}

// Apply returns a copy of spec that uses this recovery method.
func (m RecoveryMethod) Apply(spec Spec) Spec {
	spec.Route = m.Route
	spec.Source = m.Source
	spec.Backup = m.Backup
	// The seed method prefers a survivor's snapshot. If that is invalid, as when all members are lost, it uses an earlier snapshot.
	if m.Route == recovery.RouteSeed && spec.Check() != nil {
		spec.Backup = Before
	}
	return spec
}
