package diagnose

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// usageNotes explains why the arguments or the advice to change hosts may have no effect.
func (c cluster) usageNotes(steps []Step) (notes []string) {
	for _, name := range c.Lost {
		isListed := slices.Concat(c.members, c.leftovers).has(func(m Member) bool { return m.Name == name || m.ID.String() == name })
		isListed = isListed || slices.Contains(c.absentees().names(), name)
		if !isListed && len(c.members) > 0 && !c.view.partial {
			notes = append(notes, fmt.Sprintf("--lost %q is not in the member list.", name))
		}
	}
	if c.hasOtherFiles && !c.hasUnnamedFiles {
		notes = append(notes, "The data directory on this host does not belong to any of these members.")
	} else if c.Host == nil && !c.hasOtherFiles && slices.ContainsFunc(steps, func(s Step) bool { return s.On != "" }) {
		notes = append(notes, "No member's static pod or systemd unit was found on this host. If you start etcd in a different way, "+
			"add --data-dir on the member's host.")
	}
	return notes
}

// notes returns what was not checked, and the observations that the advice does not cover.
func (c cluster) notes(condition Condition) (notes []string) {
	add := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
	local := c.members.local()
	if c.Host != nil {
		notes = slices.Concat(c.stopNotes(), c.hostNotes(), c.Host.upgradeNotes(), c.useNotes(condition), c.misplacedNotes(condition))
	}
	if condition == Healthy && c.view.revision == 1 {
		add("The cluster has never accepted a write. If it should have data, it has started on an empty data directory.")
	}
	if len(c.members) == 1 && c.members[0].ID != 0 && len(c.leftovers) == 0 {
		add("The member list has no other member. If the cluster should have more, run `%s diagnose URL` with their client URLs.", c.Program)
	}
	notes = append(notes, c.comparisonNotes()...)
	if local.is(Stopped) && !c.Host.Data.Verified {
		add("The files in %s were not completely verified.", shell.Path(c.Host.DataDir))
	}
	isInSummary := condition == DiskError || condition == Unknown && c.hasUnreadFiles()
	if c.Host != nil && c.Host.Data.Err != nil && !isInSummary {
		remedy := ""
		if errors.Is(c.Host.Data.Err, fs.ErrPermission) {
			remedy = " Run the command as root."
		}
		add("The files in %s could not be examined: %v.%s", shell.Path(c.Host.DataDir), c.Host.Data.Err, remedy)
	}
	for _, m := range c.members.remote().in(Serving) {
		if m.Learner && condition == Healthy {
			add("%s is a learner. If it is being replaced, run diagnose on its host to finish that.", m.Name)
		}
	}
	for _, m := range c.members.in(Separate) {
		if m.Revision > c.view.revision && c.view.revision > 0 {
			add("%s is at a higher revision than the cluster, so it may have the data that you want to keep.", m.Name)
		}
	}
	return slices.Concat(notes, c.leftoverNotes(), c.performanceNotes())
}

// hostNotes returns the evidence on this host.
func (c cluster) hostNotes() (notes []string) {
	h := c.Host
	local := c.members.local()
	if failure := h.Failure; failure.Message != "" && !local.is(Serving) {
		notes = append(notes, fmt.Sprintf("etcd's last fatal message%s was: %s", at(failure.Time), failure.Message))
	}
	if c.hasMoved() && !c.needsUpdate() {
		notes = append(notes, fmt.Sprintf("The member list has %s as the peer URL of %s, but its settings have %s.",
			commas(local.PeerURLs), local.Name, commas(h.PeerURLs)))
	}
	for _, m := range c.absentees() {
		note := fmt.Sprintf("This host's settings also list %s. If it still exists, run diagnose on its host.", m.Name)
		switch {
		case c.isDeclaredLost(m):
		case local.is(Serving) && len(c.members) < 3 && !c.isManaged():
			notes = append(notes, fmt.Sprintf("%s If it has been removed, `--lost %s` shows how to add it from here.", note, shell.Quote(m.Name)))
		case len(c.members) == 1:
			notes = append(notes, note)
		}
	}
	if c.view.partial && !h.FilesOnly {
		notes = append(notes, "The members above are those in this host's settings, because no member list was found.")
	}
	for _, dir := range h.Data.Kept {
		notes = append(notes, fmt.Sprintf("Earlier data, which may have writes that the cluster lacks, is kept in %s.", shell.Path(dir)))
	}
	return notes
}
