package diagnose

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
)

func TestOneResponseCountsForOneID(t *testing.T) {
	leftovers := three()
	for i := range leftovers {
		leftovers[i].ID += 10
	}
	for _, list := range [][]probe.Listed{slices.Concat(leftovers, three()), slices.Concat(three(), leftovers)} {
		for _, lost := range [][]string{nil, {"b", "c", "d"}, {"m1", "m2", "m3"}} {
			f := newFacts()
			f.Lost = lost
			f.run(true, func(r *probe.Response) { r.List = list }, 1, 2, 3)
			d := Decide(*f)
			got := members(d.Members)
			if d.Condition != Degraded || len(got.in(Serving)) != 3 || len(got.voters()) != 6 || got.local().ID != 1 {
				t.Errorf("--lost %v: got %s with %+v, want three of six voters to be healthy", lost, d.Condition, got)
			}
			if slices.ContainsFunc(d.Steps, func(s Step) bool { return strings.Contains(s.Script, "member remove") }) {
				t.Errorf("--lost %v: got a removal, on which etcd 3.6 panics: %+v", lost, d.Steps)
			}
		}
	}
}

func TestFailedUpgradeLeadsToTheOldBuild(t *testing.T) {
	for installed, want := range map[string]struct{ oldBuild, replacement bool }{
		"3.6.18": {oldBuild: true},
		"":       {oldBuild: true, replacement: true},
		"3.5.37": {replacement: true},
	} {
		f := newFacts()
		f.run(true, nil, 2, 3)
		f.Host.Version = installed
		f.Host.Data.Version = "3.5.0"
		f.Host.Data.Obstacles = []memberfiles.Obstacle{{Kind: memberfiles.V2Data}}
		steps := Decide(*f).Steps
		mentions := func(text string) bool {
			return slices.ContainsFunc(steps, func(s Step) bool { return strings.Contains(s.Text+s.Script, text) })
		}
		if mentions("previous build of etcd 3.5") != want.oldBuild || mentions("--lost") != want.replacement {
			t.Errorf("etcd %q: got %+v, want %+v", installed, steps, want)
		}
	}
}

func TestOldBuildIsNotReplaced(t *testing.T) {
	for _, c := range []struct{ installed, third, want string }{
		{"3.5.37", "3.6.8", "Install etcd 3.6"},
		{"3.5.37", "3.5.37", "member add"}, // a rolling upgrade
		{"3.6.0", "3.6.8", "member add"},
		{"", "3.6.8", "only with etcd 3.6 or later"},
	} {
		f := newFacts()
		f.run(true, nil, 2)
		f.run(true, func(r *probe.Response) { r.Status.Version = c.third }, 3)
		f.Lost = []string{"m1"}
		f.Host.Version = c.installed
		d := Decide(*f)
		if stepWith(d, c.want) < 0 || stepWith(d, "Install etcd") >= 0 && stepWith(d, "member remove") >= 0 {
			t.Errorf("%+v: got %+v", c, d.Steps)
		}
	}
}
