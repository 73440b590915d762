package diagnose

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// withFourth returns the facts about a cluster that also lists m4, which does not respond.
func withFourth(running ...int) *Facts {
	f := newFacts()
	f.run(true, func(r *probe.Response) { r.List = append(three(), entry(4)) }, running...)
	f.fail(4, syscall.ECONNREFUSED)
	return f
}

// stepWith returns the index of the first step that contains a phrase, or -1.
func stepWith(d Diagnosis, phrase string) int {
	return slices.IndexFunc(d.Steps, func(s Step) bool { return strings.Contains(s.Text+s.Script, phrase) })
}

func TestLeftoverIsNeverRemovedOrRestored(t *testing.T) {
	for _, c := range []struct {
		running []int
		lost    []string
		want    Condition
	}{
		{[]int{1, 2, 3}, nil, Degraded},
		{[]int{1, 2, 3}, []string{"m4"}, Degraded},
		{[]int{1, 2}, []string{"m3", "m4"}, MemberLost},
	} {
		f := withFourth(c.running...)
		f.Lost = c.lost
		f.Host.Data.Membership = Membership{Leftovers: []identity.MemberID{4}, IsCurrent: true}
		d := Decide(*f)
		if d.Condition != c.want || len(d.Members) != 4 || !strings.Contains(strings.Join(d.Notes, ""), "does not have m4") {
			t.Errorf("%+v: got %s with the notes %q", c, d.Condition, d.Notes)
		}
		if stepWith(d, "remove 4") >= 0 || stepWith(d, "m4=") >= 0 || stepWith(d, "member add") >= 0 || stepWith(d, " restore ") < 0 {
			t.Errorf("%+v: got %+v, want a restore without m4", c, d.Steps)
		}
	}
}

func TestUncheckedRemovalFollowsAWarning(t *testing.T) {
	for _, isChecked := range []bool{false, true} {
		f := withFourth(1, 2, 3)
		f.Lost = []string{"m4"}
		f.Host.Data.Membership.IsCurrent = isChecked
		d := Decide(*f)
		warning, removal := stepWith(d, "can crash every member"), stepWith(d, "member remove")
		if removal < 0 || warning > removal || (warning < 0) != isChecked {
			t.Errorf("checked: %t: got %+v", isChecked, d.Steps)
		}
	}
}

func TestLeftoverAdviceDependsOnTheVersion(t *testing.T) {
	on := func(versions ...string) func(*Facts) {
		return func(f *Facts) {
			for i, version := range versions {
				f.run(true, func(r *probe.Response) { r.List = append(three(), entry(4)); r.Status.Version = version }, i+1)
			}
			if len(versions) < 3 {
				f.Lost = []string{"m3"}
			}
			f.Host.Data.Membership = Membership{Leftovers: []identity.MemberID{4}, IsCurrent: true}
		}
	}
	fiveWithOneLost := func(version string) func(*Facts) {
		return func(f *Facts) {
			f.run(true, func(r *probe.Response) {
				r.List = append(three(), entry(4), entry(5))
				r.Status.Version = version
			}, 1, 2, 3)
			f.Lost = []string{"m5"}
			f.Host.Data.Membership = Membership{Leftovers: []identity.MemberID{4}, IsCurrent: true}
		}
	}
	expectDiagnoses(t, map[string]outage{
		"3.7":                       {on("3.7.0", "3.7.0", "3.7.0"), Degraded, "repeat remove 4", "Do not run|etcd-drill restore"},
		"during the upgrade to 3.7": {on("3.7.0", "3.7.0", "3.6.18"), Degraded, "Do not run|etcd-drill restore", "remove 4"},
		"3.7 with a lost member":    {on("3.7.0", "3.7.0"), MemberLost, "host of m3", "etcd-drill restore|accepts no new member"},
		"an addition on 3.6.10":     {fiveWithOneLost("3.6.10"), MemberLost, "accepts no new member", "member add"},
		"an addition on 3.6.11":     {fiveWithOneLost("3.6.11"), MemberLost, "member add", "accepts no new member"},
	})
}
