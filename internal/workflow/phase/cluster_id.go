package phase

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/presence"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// recordWrongClusterID records an incident if a member has responded to any of the drill's clients with its own member ID, but with a
// different cluster ID. The incident then replaces err, because the clients discard such responses and may wait in vain.
//
// It leaves out a recovered cluster that has accepted no write, and a run that has already failed. Their findings describe the recovery,
// which may have given the members that ID.
func (s *State) recordWrongClusterID(err error) error {
	if s.Verdict.Outcome == verdict.Damaged {
		return err
	}
	clusters := s.Drill.clusters
	restored := s.Recovery.Restored
	for _, cluster := range clusters {
		isRecovered := restored != nil && restored.Canary.Acknowledged && cluster.ID() == restored.ID()
		if cluster.ID() != clusters[0].ID() && !isRecovered {
			continue
		}
		for _, m := range cluster.Members() {
			if wrong, found := presence.Of(m).WrongResponse(); found {
				return s.recordViolation(Violation(verdict.WrongID, fmt.Sprintf(
					"member %s responded to %s with its own member ID %s, but with the cluster ID %s instead of %s",
					m.Name(), wrong.Method, m.ID(), identity.ClusterID(wrong.Cluster), cluster.ID())))
			}
		}
	}
	return err
}
