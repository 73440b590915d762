//go:build !linux

package offline

// die is used only on Linux.
func die(string) {}
