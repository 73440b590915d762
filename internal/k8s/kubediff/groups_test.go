package kubediff

import "testing"

func TestDescribeGroups(t *testing.T) {
	for want, groups := range map[string][]string{
		"group core":        {""},
		"group apps":        {"apps"},
		"groups core, apps": {"", "apps"},
	} {
		if got := describeGroups(groups); got != want {
			t.Errorf("describeGroups(%q) = %q, want %q", groups, got, want)
		}
	}
}
