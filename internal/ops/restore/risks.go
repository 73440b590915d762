package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// A risk is an observed sign that the restore loses more than the writes since the backup, or leaves the members in separate clusters.
// Whatever an ordinary restore causes too is only a warning.

// risk is a warning that somebody must accept, by confirming it on a terminal or with --force.
type risk struct {
	reason  error // one of the package's sentinels
	warning string
	remedy  string // how to avoid the loss
}

// risks returns all risks of the restore.
func (s situation) risks() []risk {
	return slices.Concat(s.unrelatedDataRisk(), s.otherMemberRisk(), s.secondPlanRisk(), s.v2KeysRisk(), s.corruptionRisk())
}

func warningsOf(risks []risk) (notices []notice) {
	for _, r := range risks {
		notices = append(notices, noticef(noticeRisk, "%s", r.warning))
	}
	return notices
}

// checkRisks refuses a restore with risks that nobody accepts. It lists all of them, because --force accepts all of them.
func (s situation) checkRisks() error {
	if !s.unattended || s.force {
		return nil
	}
	var reasons []error
	for _, r := range s.risks() {
		reasons = append(reasons, problem.Next(fmt.Errorf("%w, and --yes does not accept that risk", r.reason), "%s", r.remedy))
	}
	if len(reasons) == 0 {
		return nil
	}
	return problem.Next(errors.Join(reasons...), "To restore anyway, run the command on a terminal without --yes, or add --force")
}

func (s situation) unrelatedDataRisk() []risk {
	h := s.localHistory()
	if h.unused || h.continues || h.revision <= 1 { // an empty database is at revision 1
		return nil
	}
	return []risk{{
		reason: ErrUnrelatedData,
		warning: fmt.Sprintf("The local data (revision %d) does not appear to share the backup's history. Check that this is the right backup.",
			h.revision),
		remedy: "To keep that data, run `etcd-drill diagnose`, or specify a backup of this cluster",
	}}
}

func (s situation) otherMemberRisk() []risk {
	owner := s.otherOwner()
	if owner == "" {
		return nil
	}
	return []risk{{
		reason:  ErrOtherMemberData,
		warning: fmt.Sprintf("The local data belongs to member %s, but is about to be restored as %s.", owner, s.self.Name),
		remedy:  "Check --name and --data-dir",
	}}
}

// otherOwner returns the name of the member that the local data belongs to, if that is not the member that is being restored. A member may
// be renamed, as long as neither of its names also belongs to a different member.
func (s situation) otherOwner() string {
	if s.self.Name == "" || s.local.owner == 0 {
		return ""
	}
	for _, members := range s.knownMemberLists() {
		i := slices.IndexFunc(members, func(m probe.Listed) bool { return m.ID == uint64(s.local.owner) })
		if i < 0 {
			continue
		}
		name := cmp.Or(members[i].Name, s.members.nameAt(members[i].PeerURLs)) // see checkNames
		isTaken := slices.ContainsFunc(members, func(m probe.Listed) bool { return m.Name == s.self.Name })
		if name != "" && name != s.self.Name && (isTaken || s.members.index(name) >= 0) {
			return name
		}
	}
	return ""
}

// knownMemberLists returns the member lists that may include the owner of the local data, whose database may be locked or corrupt.
func (s situation) knownMemberLists() (lists [][]probe.Listed) {
	for _, seats := range [][]ledger.MemberSeat{s.local.live.Members, s.source.Members} {
		var members []probe.Listed
		for _, m := range seats {
			members = append(members, probe.Listed{ID: uint64(m.ID), Name: m.Name, PeerURLs: m.PeerURLs})
		}
		lists = append(lists, members)
	}
	for _, j := range s.local.jobs {
		var members []probe.Listed
		for _, m := range j.members {
			members = append(members, probe.Listed{ID: uint64(m.id(j.plan)), Name: m.Name, PeerURLs: m.PeerURLs})
		}
		lists = append(lists, members)
	}
	for _, m := range s.running.inCluster(s.local.cluster) {
		lists = append(lists, m.List)
	}
	return lists
}

func (s situation) secondPlanRisk() []risk {
	restored := s.awaitingThisNode()
	if len(restored) == 0 {
		return nil
	}
	return []risk{{
		reason: ErrSecondPlan,
		warning: fmt.Sprintf("A restored cluster (%s) is running on %s. With a new plan, this node cannot join it.",
			restored[0].Cluster, namesOf(byCluster(restored)[0])),
		remedy: "Run the --plan command that the first node printed. `etcd-drill diagnose` on that node prints it again. " +
			"To start over with a new plan, stop the restored members first",
	}}
}

// awaitingThisNode returns the members of a restore that has not reached this node, if this node would create a new plan although it could
// use theirs.
func (s situation) awaitingThisNode() []sighting {
	if !s.createsPlan {
		return nil
	}
	return slices.DeleteFunc(s.restoredElsewhere(), func(m sighting) bool {
		// Once their cluster has had quorum, only the local data can show that this node was left out, and has not merely lost its disk.
		wasLeftOut := m.lineage == oldCluster && s.localContinues && s.local.cluster != 0 && m.Cluster != s.local.cluster
		return m.lineage == planCluster || !m.NeverHadQuorum() && !wasLeftOut || s.rejectsPlanOf(m)
	})
}

// rejectsPlanOf reports whether checkReuse or checkRevision would answer a restored member's plan with the advice to create a new one.
func (s situation) rejectsPlanOf(m sighting) bool {
	for _, plan := range s.usedBefore {
		if s.members.clusterID(plan) == m.Cluster {
			return true
		}
	}
	s.running = s.running.expecting(m.Cluster)
	highest, _ := s.withoutUnusedRestores().highestRevision()
	return m.Revision > 0 && m.Revision <= highest+1
}

func (s situation) v2KeysRisk() []risk {
	keys := max(s.localV2Keys, s.source.V2Keys)
	if keys == 0 {
		return nil
	}
	holder := "local data"
	if keys > s.localV2Keys {
		holder = "backup's data directory"
	}
	return []risk{{
		reason: ErrV2Keys,
		warning: fmt.Sprintf("The %s has about %s. A restore recovers only v3 data, so the restored cluster will not have them. "+
			"Clients such as Patroni and flannel may still use the v2 API.", holder, english.Plural(int(keys), "v2 API key", "")),
		remedy: "To keep those keys, start etcd on that data instead, or export them first with `ETCDCTL_API=2 etcdctl`",
	}}
}

func (s situation) corruptionRisk() []risk {
	if len(s.corruption) == 0 {
		return nil
	}
	return []risk{{
		reason:  ErrCorruptDatabase,
		warning: "The backup's database is corrupt, so keys may be missing or outdated.",
		remedy:  "Use a different backup. With the member's WAL, `etcd-drill replay DATA-DIR --save FILE` may recover the data",
	}}
}

// databaseCorruption describes the corruption that the backup's check has seen in the database itself. A WAL next to it is not restored,
// and the user has already accepted the keys that replay could not recover.
func (b backup) databaseCorruption(ctx context.Context) ([]string, error) {
	if len(b.source.Corruption) == 0 {
		return nil, nil
	}
	if b.source.Hashed() {
		if accepted, err := holes.Find(b.worker.StateDir, b.source.SHA256); err != nil || len(accepted) > 0 {
			return nil, err
		}
		return b.source.Corruption, nil
	}
	database, err := offline.Examine(ctx, b.worker, b.source.Path)
	return database.Corruption, err
}
