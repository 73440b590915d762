package scenario

import (
	"errors"
	"slices"
)

// conditions are the effects of steps that last until a request ends them.
type conditions struct {
	noSpace bool // the NOSPACE alarm is active
	corrupt bool // the CORRUPT alarm is active
	authOff bool
	learner bool
	// fillerCompacted is set if the cluster has been compacted since a step last filled its quota.
	fillerCompacted bool
	// unrestorable is set while a member's files may have an alarm, disabled authentication or no history. A cluster that is recovered from
	// them could not be verified.
	unrestorable bool
}

func (c conditions) hasAlarm() bool { return c.noSpace || c.corrupt }

func (c *conditions) apply(request string) {
	switch SubjectOf(request) {
	case "alarm":
		isRaised := request != RequestAlarmDisarm
		c.noSpace = isRaised && (c.noSpace || request == RequestAlarmNoSpace)
		c.corrupt = isRaised && (c.corrupt || request == RequestAlarmCorrupt)
		c.unrestorable = true
	case "auth":
		c.authOff = request == RequestAuthDisable
		c.unrestorable = true
	case "learner":
		c.learner = request != RequestLearnerRemove
	}
	if request == RequestCompact {
		c.unrestorable = true
		c.fillerCompacted = true
	}
}

// endings returns the steps that end the conditions. isFull says whether a member's database is at its quota.
func (c conditions) endings(isFull bool) (steps []Step) {
	request := func(isInEffect bool, request string) {
		if isInEffect {
			steps = append(steps, Step{Verb: Request, Request: request})
		}
	}
	if isFull {
		request(c.corrupt, RequestAlarmDisarm)
		steps = append(steps, Step{Verb: Compact}, Step{Verb: Defragment, Target: Everyone()})
	}
	request(c.hasAlarm() || isFull, RequestAlarmDisarm) // a full member raises the alarm again
	request(c.authOff, RequestAuthEnable)
	request(c.learner, RequestLearnerRemove)
	return steps
}

// check returns the reason why the conditions rule out an elementary step.
//
// NOSPACE rejects puts and new leases, with which every request for a key or a lease starts except the compaction
// (server/etcdserver/apply/capped.go). CORRUPT also rejects compactions (server/etcdserver/apply/corrupt.go).
func (c conditions) check(step Step) error {
	compacts := step.Verb == Compact || step.During == DuringCompaction || step.Request == RequestCompact
	isForKeys := slices.Contains([]string{"key", "lease"}, SubjectOf(step.Sends())) && !compacts
	puts := isForKeys || step.Writes > 0 || step.Verb == FillQuota
	usesFiles := step.Verb == Backup || step.Verb == CopyDB || step.EndsHistory()
	switch {
	case c.hasAlarm() && puts, c.corrupt && compacts:
		return errors.New("etcd rejects this while an alarm is active. Add \"request: " + RequestAlarmDisarm + "\" first")
	case c.learner && (step.Verb == Add || step.Verb == Remove):
		return errors.New("the members cannot change while the cluster has a learner. Add \"request: " + RequestLearnerRemove + "\" first")
	case c.unrestorable && usesFiles:
		return errors.New("a member's files may still have an alarm, disabled authentication or no history, which cannot be verified " +
			"after a recovery. End that and heal all members, and then add a writes step")
	}
	return nil
}

// IsFull reports whether a step has filled the quota, and a member's database has not been compacted and defragmented since.
func (s *State) IsFull() bool {
	return slices.ContainsFunc(s.members, func(m member) bool { return m.full })
}

// RejectsPuts reports whether an alarm is active, or would be raised by the next put.
func (s *State) RejectsPuts() bool { return s.conditions.hasAlarm() || s.IsFull() }

func (s *State) fillQuota(Step) {
	s.conditions.apply(RequestAlarmNoSpace)
	s.conditions.fillerCompacted = false
	for i := range s.members {
		s.members[i].full = true
	}
}

func (s *State) defragment(step Step) {
	for _, name := range step.Target {
		m := s.member(name)
		m.full = m.full && !s.conditions.fillerCompacted
	}
}
