// Package assertions enables etcd's own assertions in the members of a test cluster.
package assertions

import (
	"slices"
	"strings"
)

// Variable is the environment variable that selects etcd's assertions: "all", or one of the groups "assert", "lock" and "storage_wal"
// (client/pkg/verify/verify.go).
const Variable = "ETCD_VERIFY"

// Environment returns the variables that enable the selected assertions in a member with the given flags. It returns nil if there are none,
// or if the member is exempt.
//
// A member with --wal-dir runs without the group "storage_wal". That group looks for the WAL in the data directory
// (server/verify/verify.go, validateWAL), so it would fail at every shutdown. etcd accepts only one value, so "all" becomes "assert".
func Environment(selected string, args []string, isExempt bool) []string {
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(strings.TrimLeft(arg, "-"), "wal-dir") }) {
		switch strings.ToLower(selected) {
		case "all":
			selected = "assert"
		case "storage_wal":
			selected = ""
		}
	}
	if selected == "" || isExempt {
		return nil
	}
	return []string{Variable + "=" + selected}
}
