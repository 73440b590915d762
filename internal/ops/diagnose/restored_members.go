package diagnose

import (
	"cmp"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// restorable returns the members that a restore can include.
func (c cluster) restorable() members {
	return c.members.where(func(m Member) bool { return m.Local || !m.unlisted })
}

// omitted returns the members that a restore leaves out by default. --lost does not say whether a host still exists, so the restored
// cluster must reach quorum without the hosts of which there is no sign.
func (c cluster) omitted() members {
	all := c.restorable()
	unseen := all.remote().in(Lost).where(func(m Member) bool { return !c.hasArchiveOf(m) && c.newPeerURLs(m) == nil })
	if c.view.partial || len(all)-len(unseen) > len(all)/2 {
		return nil
	}
	return unseen
}

// chooseMembers returns the step that must precede a script with memberFlag, if there is a choice.
func (c cluster) chooseMembers() []Step {
	if c.isManaged() || len(c.members) <= 1 && !c.view.partial {
		return nil
	}
	step := Step{
		Text: "If a host no longer exists or has a new address, first set MEMBERS to NAME=PEER-URL for each member to restore, " +
			"separated by commas.",
		Alternative: true,
	}
	if omitted := c.omitted(); len(omitted) > 0 {
		step.Text = fmt.Sprintf("The script omits %s, so that the restored cluster has quorum without those hosts. You can add members "+
			"later. %s If all hosts still exist, this restores every member:", series(omitted.names()), step.Text)
		step.Script = "MEMBERS=" + shell.Quote(c.memberList(c.restorable()))
	}
	return []Step{step}
}

// memberFlag returns restore's --member as words for the shell. A backup may have an outdated member list, and etcd 3.5 may not have stored
// all names.
func (c cluster) memberFlag() string {
	if c.view.partial {
		return `${MEMBERS:+--member "$MEMBERS"}`
	}
	restored := c.restorable()
	for _, m := range c.omitted() {
		restored = restored.without(m)
	}
	pairs := c.memberList(restored)
	list := shell.Quote(pairs)
	if len(c.members) == 1 {
		return "--member " + list
	}
	if list != pairs { // quotes have no meaning inside the expansion
		list = "$(printf %s " + list + ")"
	}
	return `--member "${MEMBERS:-` + list + `}"`
}

// memberList returns NAME=PEER-URL for the members. A member whose name is unknown can join later.
func (c cluster) memberList(list members) string {
	var pairs []string
	for _, m := range list {
		name := m.Name
		if m.nameless && !m.is(Lost) {
			name = cmp.Or(c.configuredName(m), name)
		}
		if m.Local {
			name = cmp.Or(c.Host.Name, name)
			m.PeerURLs = c.ownPeerURLs()
		} else if urls := c.newPeerURLs(m); urls != nil {
			m.PeerURLs = urls
		}
		for _, url := range m.PeerURLs {
			if name != m.ID.String() {
				pairs = append(pairs, name+"="+url)
			}
		}
	}
	return commas(pairs)
}
