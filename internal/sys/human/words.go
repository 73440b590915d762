package human

import (
	"fmt"
	"strings"
)

// FirstOf lists the first few items, and counts the rest.
func FirstOf(items []string) string {
	const limit = 3
	if len(items) <= limit {
		return strings.Join(items, "; ")
	}
	return fmt.Sprintf("%s; and %d more", strings.Join(items[:limit], "; "), len(items)-limit)
}

// OnOff describes a setting.
func OnOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}
