package explore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The names of the members that join a cluster for one round.
const (
	guest       = "m9"
	secondGuest = "m8"
)

// round appends a few steps to a sequence whose cluster is healthy. What it leaves broken is healed afterward.
//
// Most rounds change the state and then, while no client writes, make a member rebuild it in one of the ways that etcd has: from its
// files, from the leader's log, from a Raft snapshot, or from a backup. The engine then compares the members. That commits entries, which
// can repair a member, so half of these rounds restart the member first.
type round struct {
	kind string
	draw func(*sequence)
}

// rounds returns the deck of rounds.
func rounds() (all []round) {
	add := func(copies int, kind string, draw func(*sequence)) {
		all = append(all, slices.Repeat([]round{{kind: kind, draw: draw}}, copies)...)
	}
	add(3, "restart", (*sequence).restart)
	add(1, "catch up", (*sequence).catchUp)
	add(3, "Raft snapshot", (*sequence).raftSnapshot)
	add(2, "miss everything", (*sequence).missEverything)
	add(2, "join", (*sequence).join)
	add(3, "recover while idle", (*sequence).recoverIdle)
	add(2, "interrupt", (*sequence).interrupt)
	add(3, "stall", (*sequence).stall)
	add(2, "outage", (*sequence).outage)
	add(1, "recover under load", (*sequence).recoverUnderLoad)
	return all
}

// restart rebuilds members from their files.
func (s *sequence) restart() {
	s.maybeCompareLater()
	s.change()
	s.restartSome()
}

// maybeCompareLater suspends the comparisons until the end of the round, in one of two cases.
func (s *sequence) maybeCompareLater() { s.sometimes(2, "compare: later") }

// restartFirst restarts members that have just been rebuilt, unless they have been compared since.
func (s *sequence) restartFirst(target string) {
	switch {
	case !s.builder.State().ComparesLater():
	case s.oneIn(2):
		s.add("restart: %s", target)
	default:
		s.inject(endsProcess, target)
		s.add("heal: all")
	}
}

// restartSome ends and restarts one or all members.
func (s *sequence) restartSome() {
	s.flush()
	target := s.oneOf(s.member(), s.member(), "leader", "all")
	if s.oneIn(rollingInterval) {
		s.add("restart: %s", target)
		s.lead(target)
		return
	}
	s.inject(endsProcess, target)
	s.useEtcdutl()
	s.add("heal: all")
	s.lead(target)
}

// flush usually waits until the databases have the last change. Otherwise a member applies it again from its WAL, which hides a change that
// it has stored wrongly.
func (s *sequence) flush() {
	if !s.oneIn(4) {
		s.add("wait: 300ms")
	}
}

// catchUp lets a member miss changes, and receive them from the leader's log.
func (s *sequence) catchUp() { s.bringBack(s.missChanges()) }

// raftSnapshot lets a member miss changes, and receive them in a Raft snapshot.
func (s *sequence) raftSnapshot() {
	member := s.missChanges()
	s.require(s.fillLog())
	s.bringBack(member)
}

// missChanges makes a member absent and returns it. What changes meanwhile has often been changed just before, so that the member has an
// outdated state to replace.
func (s *sequence) missChanges() (member string) {
	s.maybeCompareLater()
	changes := s.dealChanges()
	isUnrelated := func(change string) bool { return scenario.SubjectOf(change) != scenario.SubjectOf(changes[0]) }
	if !s.oneIn(4) {
		s.offer(s.oneOf(slices.DeleteFunc(slices.Clone(s.changeDeck.cards), isUnrelated)...))
	}
	member = s.member()
	s.inject(func(f faults.Traits) bool { return !f.Destroys && !f.Bearable && f.Name != "lag" }, member)
	s.apply(changes)
	return member
}

// missEverything lets a member miss an addition and a change of every other kind. It learns of them from the leader's log or from a Raft
// snapshot, and then leads.
func (s *sequence) missEverything() {
	s.joined++
	s.require(s.joined <= maxJoins && s.canAddWhileDown())
	member := s.member()
	if len(s.builder.State().Members()) == 3 { // the running members must be a majority of the larger cluster
		s.add("add: %s", secondGuest)
	}
	s.maybeCompareLater()
	s.add("writes: pause")
	s.inject(endsProcess, member)
	if s.oneIn(2) { // before the addition, because a leader that has sent a snapshot keeps its log for 30 seconds
		s.fillLog()
	}
	s.add("add: %s", guest)
	if slices.Contains(s.builder.State().Members(), secondGuest) {
		s.sometimes(2, "remove: "+secondGuest)
	}
	for _, subject := range []string{"key", "lease", "user", "role", "auth", "learner", "alarm"} { // an alarm rules out the first ones
		isOnSubject := func(change string) bool { return scenario.SubjectOf(change) == "request: "+subject && s.suits(change) }
		if change, found := s.changeDeck.deal(s.random, isOnSubject); found {
			s.offer(change)
		}
	}
	s.sometimes(2, "compact")
	s.add("heal: all")
	s.restartFirst(member)
	s.add("move-leader: %s", member)
	s.endFaults()
	s.add("writes: 50")
	s.offer("remove: " + secondGuest)
	s.add("remove: %s", guest)
}

// canAddWhileDown reports whether etcd adds a member while another one is down. With its checks on, older versions refuse (etcd#21640).
func (s *sequence) canAddWhileDown() bool {
	return s.machine.isAtLeast(etcdversion.FirstTestedAddWhileDown) || s.spec.EtcdFlag("strict-reconfig-check") == "false"
}

// join rebuilds a member from nothing, which either replaces another or leaves again. A restart then often replays these changes.
func (s *sequence) join() {
	s.joined++
	s.require(s.joined <= maxJoins)
	s.maybeCompareLater()
	s.change()
	if s.oneIn(2) {
		s.fillLog()
	}
	if len(s.builder.State().Members()) > 1 && s.oneIn(2) {
		target := s.oneOf(s.member(), "leader")
		s.add("replace: %s", target)
		s.restartFirst(s.oneOf(target, "all"))
		s.lead(target)
	} else {
		s.add("add: %s", guest)
		s.restartFirst(guest)
		s.lead(guest)
		s.add("remove: %s", guest)
	}
	if s.oneIn(2) {
		s.restartSome()
	}
}

// interrupt lets a fault strike during a request or during maintenance.
func (s *sequence) interrupt() {
	during := s.oneOf(scenario.DuringCompaction, scenario.DuringDefragmentation, scenario.DuringSave)
	if s.oneIn(2) {
		during = s.oneOf(scenario.Moments()...)
	}
	s.sometimes(2, "writes: pause")
	s.inject(endsProcess, fmt.Sprintf("{members: %s, during: %s}", s.oneOf("leader", "follower", "quorum", "all"), during))
	s.useEtcdutl()
}

// stall keeps the leader from working until the others have replaced it and its clients' leases would have expired.
func (s *sequence) stall() {
	if !s.oneIn(4) { // a write would soon block the leader entirely
		s.add("writes: pause")
	}
	s.inject(func(f faults.Traits) bool { return f.ComesBack && f.Name != "lag" }, "leader")
	s.add("wait: 4s")
}

// outage injects one or two faults while clients write.
func (s *sequence) outage() {
	isUsable := func(f faults.Traits) bool { return f.Name != "lag" || s.hasShortLog() }
	if s.oneIn(cutInterval) && s.canCut() {
		s.add("cut: [%s, follower]", s.oneOf("leader", "follower"))
	} else {
		s.inject(isUsable, s.oneOf("leader", "follower", "minority", "quorum", "all"))
	}
	if s.builder.State().Quorum() == scenario.Kept {
		s.add("writes: %d", 50+s.random.IntN(300))
		if s.oneIn(3) {
			s.inject(func(f faults.Traits) bool { return !f.Destroys && isUsable(f) }, s.oneOf("leader", "follower"))
		}
	}
	if s.builder.State().Quorum() == scenario.Lost {
		s.sometimes(3, "expect: no-quorum")
	}
	if state := s.builder.State(); len(state.WithData()) < len(state.Members()) {
		s.joined++
		s.require(s.joined <= maxJoins)
	}
	s.endFaults()
	s.add("writes: pause")
}

// canCut reports whether the links between the members can be cut. The user may have limited the hunt to other faults.
func (s *sequence) canCut() bool {
	return slices.ContainsFunc(s.faultDeck.cards, func(f faults.Traits) bool { return f.Name == string(scenario.Partition) })
}

// recoverIdle rebuilds all members right after a change. A recovery also replaces the member list, so that has usually changed too.
func (s *sequence) recoverIdle() {
	s.maybeCompareLater()
	if !s.oneIn(4) {
		s.offer("request: " + s.oneOf(scenario.RequestLearnerAdd, scenario.RequestLearnerUpdate, scenario.RequestLearnerRemove))
	}
	s.change()
	s.recoverUnderLoad()
	s.restartFirst("all")
}

// recoveryMethod appends a disaster and the recovery from it.
type recoveryMethod func(s *sequence, backup string)

func recoveryMethods() []recoveryMethod {
	anyFault := func(f faults.Traits) bool { return !f.Bearable && f.Name != "lag" }
	fromSnapshot := func(step string) recoveryMethod {
		return func(s *sequence, backup string) {
			s.add("backup: %s", backup)
			s.sometimes(2, "writes: 100")
			s.inject(anyFault, s.oneOf("quorum", "all"))
			s.add(step, backup, s.restoreOptions())
		}
	}
	force := func(target string) recoveryMethod {
		return func(s *sequence, _ string) {
			s.flush()
			s.inject(endsProcess, target)
			s.add("recover: force-new-cluster")
		}
	}
	return []recoveryMethod{
		fromSnapshot("restore: {name: %s%s}"),
		fromSnapshot("recover: {method: seed, backup: %s%s}"),
		fromSnapshot("recover: {method: replay, backup: %s%s}"),
		func(s *sequence, backup string) {
			s.inject(anyFault, "quorum")
			s.add("backup: %s", backup)
			s.add("restore: {name: %s%s}", backup, s.restoreOptions())
		},
		func(s *sequence, backup string) {
			s.flush()
			s.inject(endsProcess, "all")
			s.useEtcdutl()
			s.add("copy-db: %s", backup)
			s.add("restore: {name: %s%s}", backup, s.restoreOptions())
		},
		force("quorum"), // the survivor is shut down gracefully
		force("all"),
		force("all"),
	}
}

// recoverUnderLoad replaces the cluster.
func (s *sequence) recoverUnderLoad() {
	s.recovered++
	s.require(s.recovered <= maxRecoveries)
	s.require(s.builder.State().HasOrdinaryFiles()) // some methods write between the backup and the fault, which an alarm rules out
	method, _ := s.recoveryDeck.deal(s.random, func(recoveryMethod) bool { return true })
	method(s, fmt.Sprintf("b%d", s.recovered))
}

// restoreOptions returns further options of a restore, each with a leading comma.
func (s *sequence) restoreOptions() (options string) {
	if s.oneIn(6) && !s.isSizeFixed {
		options += ", members: " + s.oneOf("1", "3")
	}
	if s.oneIn(3) && s.machine.isAtLeast(etcdversion.FirstMinorWithBump) {
		s.bump += s.bump + recovery.UsualBump // above every revision so far
		options += fmt.Sprint(", bump: ", s.bump)
	}
	return options
}

// endsProcess reports whether a fault leaves its victims down, with their data.
func endsProcess(f faults.Traits) bool { return !f.ComesBack && !f.Destroys }

// inject appends the next fault of a kind. In one of three cases it is a kill, which is the fastest.
func (s *sequence) inject(isOfKind func(faults.Traits) bool, target string) {
	fault := faults.Kill(faults.All).Traits()
	if !isOfKind(fault) || !s.oneIn(3) {
		var found bool
		fault, found = s.faultDeck.deal(s.random, func(f faults.Traits) bool { return isOfKind(f) && (s.hasFaultyDisks || !f.FaultyDisks) })
		s.require(found)
	}
	s.add("%s: %s", fault.Name, target)
}

// change pauses the writers and changes the state.
func (s *sequence) change() { s.apply(s.dealChanges()) }

// dealChanges returns one to three steps that change the state.
func (s *sequence) dealChanges() (changes []string) {
	for range 1 + s.random.IntN(3) {
		change, _ := s.changeDeck.deal(s.random, s.suits) // most suit any cluster
		changes = append(changes, change)
	}
	return changes
}

// apply appends the changes that the earlier ones allow.
func (s *sequence) apply(changes []string) {
	if !strings.HasPrefix(changes[0], "request") {
		s.add("writes: pause")
	}
	s.add("%s", changes[0])
	for _, change := range changes[1:] {
		s.offer(change)
	}
}

// hasShortLog reports whether a member soon needs a Raft snapshot.
func (s *sequence) hasShortLog() bool {
	keepsFewEntries := s.spec.EtcdFlag("snapshot-catchup-entries") != "" || !s.machine.all(etcdversion.HasStableFlags)
	return s.spec.EtcdFlag("snapshot-count") != "" && keepsFewEntries
}

// fillLog makes absent and new members need a Raft snapshot, unless that would take too long.
func (s *sequence) fillLog() bool {
	isTooLong := func(version string) bool { return s.spec.MaxLogEntries(version) > maxFilledEntries }
	return !slices.ContainsFunc(s.machine.EtcdVersions, isTooLong) && s.offer("request: "+scenario.RequestFillLog)
}

func (s *sequence) useEtcdutl() {
	if s.machine.all(etcdversion.HasFullEtcdutl) {
		s.sometimes(2, "etcdutl: "+s.oneOf(scenario.Tools()...))
	}
}

// bringBack lets an absent member catch up.
func (s *sequence) bringBack(member string) {
	s.add("heal: all")
	s.restartFirst(member)
	s.lead(member)
}

// lead often makes a rebuilt member the leader, because only a leader shows its leases. It then changes the state again, which the member
// must apply to what it has rebuilt.
func (s *sequence) lead(target string) {
	if members := s.builder.State().Members(); slices.Contains(members, target) && len(members) > 1 {
		s.sometimes(2, "move-leader: "+target)
	}
	if s.oneIn(3) {
		s.offer(s.dealChanges()[0])
	}
}
