package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// errNoQuorum is the reason why most steps are impossible.
var errNoQuorum = errors.New("the cluster has no quorum at this point. Heal or restore it first")

// Expand returns the elementary steps that a step stands for in this state, or the reason why it is impossible. Their targets list members
// by name. They include no Replace, each Add and Remove has one member, and each Recover ends the history. The state does not change.
func (s *State) Expand(step Step, choose Chooser) ([]Step, error) {
	steps, err := s.elementary(step, choose)
	if err != nil {
		return nil, err
	}
	next := s.Clone()
	for _, step := range steps {
		before := next.Clone()
		next.Apply(step)
		if err := checkTransition(before, step, next); err != nil {
			return nil, err
		}
		next.Settle()
	}
	return steps, nil
}

// elementary resolves the step's target, and splits the step if necessary.
func (s *State) elementary(step Step, choose Chooser) (_ []Step, err error) {
	target := step.Target
	switch step.Verb {
	case Inject:
		step.Target, err = s.resolve(target, choose, func(m member) string { return m.unfitFor(step.Fault.Traits()) })
	case Partition:
		if step.Target, err = s.resolve(target, choose, anyMember); target.isAmount() {
			return forEach(step, Partition, step.Target), err
		}
	case Cut:
		step.Target, err = s.resolve(target, choose, anyMember)
	case Heal:
		step.Target, err = s.toHeal(target, choose)
	case Remove:
		names, err := s.resolve(target, choose, anyMember)
		behind, inSync := s.bySync(names)
		return forEach(step, Remove, slices.Concat(behind, inSync)), err
	case Replace:
		names, err := s.resolve(target, choose, anyMember)
		return s.replacement(step, names), err
	case Add:
		if s.member(target[0]) != nil {
			err = fmt.Errorf("%s is already a member. Use replace, or remove it first", target)
		}
	case MoveLeader:
		step.Target, err = s.resolveOne(target, choose, s.unfitToLead)
	case Defragment:
		step.Target, err = s.resolve(target, choose, member.unfitToRespond)
	case Etcdutl:
		if step.Target = s.names(func(m member) bool { return m.down && m.loss == nil }); len(step.Target) == 0 {
			err = errors.New("etcdutl works on the members that are down and have their data, and there is none. Stop or kill one first")
		}
	case Backup, CopyDB:
		step.Target, err = s.backupSource(step, choose)
	case Restore, Recover:
		return s.recoverySteps(step, choose)
	}
	return []Step{step}, err
}

// forEach returns one step with the verb for each member.
func forEach(step Step, verb Verb, names []string) (steps []Step) {
	for _, name := range names {
		steps = append(steps, Step{Line: step.Line, Verb: verb, Target: Target{name}})
	}
	return steps
}

// bySync divides members into those that do not follow the leader and those that do.
func (s *State) bySync(names []string) (behind, inSync []string) {
	for _, name := range names {
		if s.member(name).inSync {
			inSync = append(inSync, name)
		} else {
			behind = append(behind, name)
		}
	}
	return behind, inSync
}

// replacement removes all failed members before it adds one, because some versions of etcd add no member while another one is down
// (etcd#21640). It then replaces the working members one at a time.
func (s *State) replacement(step Step, names []string) []Step {
	failed, working := s.bySync(names)
	steps := slices.Concat(forEach(step, Remove, failed), forEach(step, Add, failed))
	for _, name := range working {
		steps = slices.Concat(steps, forEach(step, Remove, []string{name}), forEach(step, Add, []string{name}))
	}
	return steps
}

// The following functions return the reason why a step does not apply to a member, or "" if it does.

func anyMember(member) string { return "" }

func (m member) unfitToRespond() string {
	switch {
	case m.down:
		return "is down"
	case !m.isActive():
		return "does not respond (" + m.faults[len(m.faults)-1].Name + ")"
	case m.starting:
		return "serves no clients until it has found a leader after its restart"
	}
	return ""
}

func (m member) unfitFor(fault faults.Traits) string {
	// A stopped member's files can still be destroyed, but a machine is found through its running member.
	changesFiles := fault.Destroys && fault.Name != "lose-node"
	kills := fault.Destroys || slices.Contains([]string{"kill", "roll", "crash-loop", "lose-power"}, fault.Name)
	switch {
	case m.loss != nil && (fault.Damages || !m.loss.Damages):
		return "has already lost its data"
	case changesFiles, kills && !m.down:
		return ""
	}
	return m.unfitToRespond()
}

func (m member) unfitToStart() string {
	if m.loss != nil {
		return "has lost its data (" + m.loss.Name + ")"
	}
	return ""
}

func (m member) unfitToCopy() string {
	switch {
	case !m.hasDatabase():
		return m.unfitToStart()
	case !m.down:
		return "is still running"
	}
	return ""
}

func (s *State) unfitToLead(m member) string {
	if !s.reachesMajority(m) {
		return cmp.Or(m.unfitToRespond(), "cannot reach a majority of the members")
	}
	return m.unfitToRespond()
}

// toHeal returns the members to heal. Unless the target is all, at least one must have a fault that can be healed.
func (s *State) toHeal(target Target, choose Chooser) ([]string, error) {
	if target.isAll() {
		return s.Members(), nil
	}
	names, err := s.resolve(target, choose, func(m member) string {
		switch {
		case m.loss != nil:
			return m.unfitToStart() + ", so it can only be replaced or restored"
		case !s.hasFault(m) && !inGroup(s.cuts, m.name):
			return "has no fault"
		}
		return ""
	})
	endsFault := slices.ContainsFunc(names, func(name string) bool { return s.hasFault(*s.member(name)) })
	if healed := s.Clone(); err == nil && !endsFault {
		if healed.heal(names); len(healed.cuts) == len(s.cuts) {
			err = errors.New("a cut link ends only if both of its members are healed in one step. List both, or use all")
		}
	}
	return names, err
}

// backupSource returns the member to take a backup from.
func (s *State) backupSource(step Step, choose Chooser) ([]string, error) {
	if _, taken := s.backups[step.Backup]; taken {
		return nil, fmt.Errorf("there is already a backup named %s. Choose a different name", step.Backup)
	}
	if step.Verb == Backup {
		return s.newest(step.Target, choose, member.unfitToRespond)
	}
	return s.newest(step.Target, choose, member.unfitToCopy)
}

// newest returns the member with the highest revision among those that the target selects, or among all. As in a rehearsal, it considers
// only the responding members if one of them has followed the last leader.
func (s *State) newest(target Target, choose Chooser, unfit func(member) string) ([]string, error) {
	if target == nil {
		target = Everyone()
	}
	names, err := s.resolve(target, choose, unfit)
	if err != nil {
		return nil, err
	}
	if len(names) == 1 {
		return names, nil
	}
	responding := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !s.member(name).responds() })
	if slices.ContainsFunc(responding, func(name string) bool { return !s.member(name).leftBehind }) {
		names = responding
	}
	name, err := choose.Newest(names)
	return []string{name}, err
}

// recoverySteps implements elementary for Restore and Recover.
func (s *State) recoverySteps(step Step, choose Chooser) (_ []Step, err error) {
	switch step.Method {
	case recovery.RouteRestart:
		return []Step{{Line: step.Line, Verb: Heal, Target: s.Members()}}, nil
	case recovery.RouteReplace:
		down := s.names(func(m member) bool { return m.down })
		if len(down) == 0 {
			return nil, errors.New("no member is down. To replace a running member, use the step replace")
		}
		return s.replacement(step, down), nil
	case recovery.RouteForce:
		step.Target, err = s.newest(step.Target, choose, member.unfitToStart)
		return []Step{step}, err
	}
	step.Backup = cmp.Or(step.Backup, s.latest)
	if err := s.checkRestorable(step); err != nil {
		return nil, err
	}
	step.Target, err = s.restoredMembers(step.Target)
	return []Step{step}, err
}

func (s *State) checkRestorable(step Step) error {
	taken, found := s.backups[step.Backup]
	switch {
	case s.latest == "":
		return errors.New("there is no backup at this point. Add a backup or copy-db step before this one")
	case !found:
		var names []string
		for name := range s.backups {
			names = append(names, name)
		}
		return fmt.Errorf("no earlier step takes a backup named %q. %s", step.Backup, suggest(step.Backup, names))
	case step.Method != recovery.RouteReplay:
		return nil
	case taken.copied || taken.history != s.history:
		return errors.New("a replay needs a snapshot that a backup step has taken since the last restore or forced cluster")
	case len(s.WithWAL()) == 0:
		return errors.New("no member has a WAL to replay. Use restore")
	}
	return nil
}

// restoredMembers returns the members of a restored cluster. They need not be members of the old one.
func (s *State) restoredMembers(target Target) (names []string, err error) {
	if target == nil || target.isAll() {
		return s.Members(), nil
	}
	if size, err := strconv.Atoi(target[0]); err == nil {
		return numbered(size), nil
	}
	for _, word := range target {
		members := s.zones[word]
		if memberName.MatchString(word) {
			members = []string{word}
		}
		if members == nil {
			return nil, fmt.Errorf("%s does not describe the members of a restored cluster. Specify their names, a zone or their number", word)
		}
		names = append(names, slices.DeleteFunc(slices.Clone(members), func(name string) bool { return slices.Contains(names, name) })...)
	}
	return names, nil
}

// checkTransition returns the reason why an elementary step cannot lead from one state to the next.
func checkTransition(before *State, step Step, after *State) error {
	needsQuorum := slices.Contains([]Verb{Add, Remove, MoveLeader, Compact, Request}, step.Verb) || step.Writes > 0 || step.Quorum
	if err := before.conditions.check(step); err != nil {
		return err
	}
	switch {
	case needsQuorum && before.Quorum() == Lost:
		return errNoQuorum
	case len(after.members) > harness.MaxMembers:
		return fmt.Errorf("a cluster can have at most %d members", harness.MaxMembers)
	case after.losesPackets() && len(after.sides)+len(after.cuts) > 0:
		return errors.New("lossy-network cannot be in effect together with a partition or a cut link. Heal one of them first")
	}
	switch step.Verb {
	case Inject:
		return checkInjection(before, step, after)
	case Request:
		if SubjectOf(step.Request) == "learner" && !before.conditions.learner {
			return before.checkJoinable()
		}
	case Partition:
		if len(step.Target) == len(after.members) {
			return errors.New("no member is left for the other side of the partition")
		}
	case Cut:
		if len(step.Target) != 2 {
			return fmt.Errorf("a link has two members, but the target selects %d. Use partition to separate a group", len(step.Target))
		}
	case Remove:
		if after.Quorum() == Lost {
			return fmt.Errorf("the cluster would have no quorum without %s, so etcd refuses to remove it", step.Target)
		}
	case Add:
		return before.checkJoinable()
	case Expect:
		if !step.Quorum && before.Quorum() == Kept {
			return errors.New("the faults in effect leave the cluster its quorum")
		}
	}
	return nil
}

// checkInjection implements checkTransition for a fault.
func checkInjection(before *State, step Step, after *State) error {
	switch {
	case step.Fault.Name() == "lag" && after.Quorum() == Lost:
		return errors.New("lag needs the other members to keep accepting writes. Use pause")
	case step.During != "" && !before.Healthy():
		return errors.New("the option during needs a cluster without other faults. Heal it first")
	case step.Sends() != "" && step.Fault.Traits().ComesBack:
		return errors.New("a member that keeps running could pass the request on after any later step. Use a fault that ends its process")
	}
	return nil
}

func (s *State) losesPackets() bool {
	return slices.ContainsFunc(s.members, func(m member) bool {
		return slices.ContainsFunc(m.faults, func(fault faults.Traits) bool { return fault.Name == "lossy-network" })
	})
}

// checkJoinable returns an error if a running member may miss an addition, or if etcd refuses it. A new member gets the member list from
// the first peer that responds, and exits if it is not in that list. etcd requires the running members to be a majority of the larger
// cluster, even for a learner (server/etcdserver/server.go, mayAddMember).
func (s *State) checkJoinable() error {
	if behind := s.names(func(m member) bool { return !m.down && !m.inSync }); len(behind) > 0 {
		return fmt.Errorf("a member can join only while all running members reach each other. Heal, kill or remove %s first",
			strings.Join(behind, ", "))
	}
	if down := s.names(func(m member) bool { return m.down }); len(down) > 0 && len(s.Running()) < harness.QuorumOf(len(s.members)+1) {
		return fmt.Errorf("etcd refuses to add a member unless the running members are a majority of the larger cluster. "+
			"Heal or remove %s first", strings.Join(down, ", "))
	}
	return nil
}
