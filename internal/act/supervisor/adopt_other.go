//go:build !linux

package supervisor

// adoptOrphans does nothing, because only Linux supports it.
func adoptOrphans() {}
