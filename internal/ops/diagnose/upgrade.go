package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
)

// startObstacles returns the reasons why etcd 3.6 may exit on this host's files, unless an older etcd is known to be installed.
func (h Host) startObstacles() []memberfiles.Obstacle {
	if memberfiles.IsBefore(h.Version, "3.6") {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.Data.Obstacles), func(o memberfiles.Obstacle) bool { return !o.MayPreventStart() })
}

// upgradeNotes names those reasons whatever the advice is, because a replacement receives the same content from the leader.
func (h Host) upgradeNotes() (notes []string) {
	for _, o := range h.startObstacles() {
		notes = append(notes, fmt.Sprintf("On this host, %s. %s.", o.Problem, o.Cure))
	}
	return notes
}

// startOldBuild advises on a stopped member that has startObstacles. blamesData is the step that leads to its replacement.
func (c cluster) startOldBuild(blamesData Step) []Step {
	h := c.Host
	old := "etcd " + cmp.Or(strings.TrimSuffix(h.Data.Version, ".0"), "3.5")
	cause := fmt.Sprintf("%s However, its %s can keep etcd 3.6 and later from starting, and a replacement can fail in the same way.",
		c.describeStopped(), h.startObstacles()[0].Kind)
	if h.Version != "" {
		start := c.start("start", fmt.Sprintf("Once you have installed the previous build of %s again, start it.", old))
		start.Alternative = true
		return []Step{{Text: fmt.Sprintf("%s This host has etcd %s.", cause, h.Version)}, start, c.again()}
	}
	start := c.start("start", fmt.Sprintf("%s If you have upgraded it, install the previous build of %s again. Then start it.", cause, old))
	blamesData.Text = fmt.Sprintf("Only if %s fails too, and its log%s blames its data:", old, c.logCommand())
	return slices.Concat([]Step{start}, c.alarmSteps(), []Step{blamesData, c.again()})
}
