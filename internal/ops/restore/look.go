package restore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// prepare determines the members, and checks everything that depends only on the backup, the options and etcd's settings.
func (op *operation) prepare(ctx context.Context, b backup) (s situation, notices []notice, err error) {
	s = situation{source: b.source, plan: op.Plan, members: op.Members, force: op.Force, local: op.local}
	s.hasManifest = op.Local.Startup.IsComplete() && op.Local.Startup.Kind != node.FromConfigFile
	s.walSpecified = op.Local.WALDir != "" || op.Local.DefaultWALSpecified
	s.createsPlan = op.Plan.IsZero()
	s.unattended = op.Unattended
	if !op.AnyDistribution {
		if err := b.checkDistribution(); err != nil {
			return s, nil, err
		}
	}
	if len(s.members) == 0 {
		if err := checkNames(b.source); err != nil {
			return s, nil, err
		}
		if s.members, notices, err = membersOf(b.source.Members); err != nil {
			return s, nil, err
		}
	}
	if !s.plan.IsZero() {
		if err := s.plan.checkMembers(s.members); err != nil {
			return s, nil, err
		}
	}
	if forAnyNode := op.DryRun && op.Local.Name == "" && len(op.Local.PeerURLs) == 0; !forAnyNode {
		if s.self, err = s.members.local(ctx, op.Local.Name, op.Local.PeerURLs); err != nil {
			return s, nil, op.explainUnknownMember(err)
		}
	}
	settingsNotices, err := op.checkSettings(ctx, s.members, s.self, b.source)
	if err != nil {
		return s, nil, err
	}
	files, err := memberfiles.Read(memberfiles.At(op.Local.DataDir, op.Local.WALDir), nil)
	if err != nil {
		files = &memberfiles.Files{} // a restore does not need them
	}
	defer files.Close()
	if len(op.Members) == 0 {
		var isKnown bool
		if s.leftoverMembers, isKnown = files.LeftoverMembers(b.source); !isKnown {
			notices = append(notices, suspectNotices(b.source)...)
		}
	}
	s.localV2Keys = files.V2Keys()
	leftovers := leftoverNotices(op.Local, files, b)
	if err := checkNotEmpty(b.source, op.Force); err != nil {
		op.warnings(slices.Concat(leftovers, warningsOf(s.v2KeysRisk())))
		return s, nil, err
	}
	if s.corruption, err = b.databaseCorruption(ctx); err != nil {
		return s, nil, err
	}
	return s, slices.Concat(b.notices(op.service() != nil), settingsNotices, leftovers, notices), nil
}

// explainUnknownMember adds where the member's name comes from, if the user has not typed it.
func (op *operation) explainUnknownMember(err error) error {
	if origin := op.Local.NameOrigin(); origin != "" {
		return fmt.Errorf("%w.\nThe name comes from %s", err, origin)
	}
	return err
}

// look finds the running members, and compares them and the local data with the backup.
func (op *operation) look(ctx context.Context, b backup, s *situation) error {
	clientURLs, err := offline.ClientURLs(ctx, op.Worker, b.source.Path)
	if err != nil {
		return err
	}
	surveyor := &probe.Surveyor{Credentials: op.Credentials}
	surveyor.Add(s.members.peerURLs(), nil)
	surveyor.Add(s.self.PeerURLs, op.Local.ClientURLs)
	for _, m := range slices.Concat(b.source.Members, op.local.live.Members) {
		surveyor.Add(m.PeerURLs, clientURLs[m.ID])
	}
	var planned identity.ClusterID
	if !s.plan.IsZero() {
		planned = s.members.clusterID(s.plan)
	}
	found, err := surveyor.Run(ctx, planned)
	if err != nil {
		return err
	}
	s.running = newSurvey(found)
	if err := s.running.classify(ctx, b, planned, op.local.earlierClusters()); err != nil {
		return err
	}
	live := op.local.live
	if live.RestorePoint <= 1 {
		return nil
	}
	older, newer := b.source, live
	if older.RestorePoint > newer.RestorePoint {
		older, newer = newer, older
	}
	s.localContinues, err = offline.SameCluster(ctx, op.Worker, older.Path, newer.Path, overlap(live.MemberIDs(), b.source.MemberIDs()))
	return err
}

// choosePlan returns the plan for a node that was given none. That is the plan of an interrupted attempt if it is still valid, because the
// user may have copied it, and otherwise a new one.
func (s situation) choosePlan(bump uint64) (Plan, error) {
	if last := s.local.last(); last.Phase == datadir.Staged && last.fits(s.source, s.members) {
		again := s
		again.plan = last.plan
		again.running = s.running.expecting(last.clusterID())
		if bump == 0 && again.checkRevision() == nil {
			return last.plan, nil
		}
	}
	highest, _ := s.highestRevision()
	revision, err := startRevision(highest, bump, time.Now())
	return newPlan(s.source, s.members, revision), err
}

// job returns the restore as the journal will record it.
func (s situation) job() job {
	meta := map[string]string{metaMembers: s.members.String(), metaName: s.self.Name}
	for _, alarm := range s.source.Alarms {
		meta[metaAlarms] += alarm.Member.String() + " "
	}
	return job{Kind: datadir.Restore, Plan: s.plan.String(), Meta: meta, plan: s.plan, members: s.members}
}
