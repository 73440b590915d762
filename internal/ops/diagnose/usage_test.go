package diagnose

import "testing"

func TestUsageNotes(t *testing.T) {
	for name, c := range map[string]struct {
		lost  []string
		host  *Host
		steps []Step
		want  int
	}{
		"a listed member is lost":     {lost: []string{"a"}},
		"an unknown member is lost":   {lost: []string{"b"}, want: 1},
		"another host, from a member": {host: &Host{}, steps: []Step{{On: "a"}}},
		"another host, from anywhere": {steps: []Step{{On: "a"}}, want: 1},
	} {
		subject := cluster{members: members{{Name: "a"}},
			Lost: c.lost,
			Host: c.host}
		if got := subject.usageNotes(c.steps); len(got) != c.want {
			t.Errorf("%s: got %q, want %d notes", name, got, c.want)
		}
	}
}
