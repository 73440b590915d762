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
