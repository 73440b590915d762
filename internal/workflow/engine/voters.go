package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// checkVoters returns an error if the user's own client may have changed the voting members, and every member that responds lists such a
// change. The state then no longer says whether the cluster must have quorum, so a failure does not count against etcd.
func (e *engine) checkVoters(ctx context.Context) error {
	if e.hasOtherClients == nil || !e.hasOtherClients() {
		return nil
	}
	var changes []string
	for _, m := range e.members(e.state.Responding()) {
		listCtx, cancel := context.WithTimeout(ctx, leaderTimeout)
		list, err := m.ListAsPeer(listCtx)
		cancel()
		if err != nil {
			continue
		}
		if changes = changedVoters(e.cluster.Members(), list); len(changes) == 0 {
			return nil
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return problem.Next(fmt.Errorf("the member list has changed outside the steps: %s", strings.Join(changes, ", and ")),
		"Undo that change first, or change the members with the steps add and remove")
}

// changedVoters describes how a member list differs from the members that the steps have started, as far as that affects quorum.
func changedVoters(members []*harness.Member, list []harness.Listed) (changes []string) {
	for _, entry := range list {
		isKnown := slices.ContainsFunc(members, func(m *harness.Member) bool { return m.ID() == entry.ID })
		if !isKnown && !entry.Learner {
			changes = append(changes, fmt.Sprintf("the voting member %s (%s) was added", entry.ID, strings.Join(entry.PeerURLs, " ")))
		}
	}
	for _, m := range members {
		switch i := slices.IndexFunc(list, func(entry harness.Listed) bool { return entry.ID == m.ID() }); {
		case i < 0:
			changes = append(changes, m.Name()+" was removed")
		case !slices.Contains(list[i].PeerURLs, m.Seat().PeerURL):
			changes = append(changes, fmt.Sprintf("%s was moved to %s", m.Name(), strings.Join(list[i].PeerURLs, " ")))
		}
	}
	return changes
}
