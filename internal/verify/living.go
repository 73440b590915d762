package verify

import (
	"fmt"
	"strings"
)

// Inconsistent is the kind of a problem of the running cluster, not of the snapshot that was saved from it.
const Inconsistent Kind = "inconsistent"

// replaceWrong says what to do about members of a running cluster that hold different data.
const replaceWrong = "save a snapshot of every member, and decide which data is right; then, one after the other, remove each member " +
	"with other data (etcdctl member remove), delete its data directory, and add it again (etcdctl member add)"

// MemberHash describes the data of one member of a running cluster: its HashKV at the restore point of a snapshot of that cluster, and its
// revision at a raft index.
type MemberHash struct {
	Member string `json:"member"`
	HashKV uint32 `json:"hashKV"`
	From   int64  `json:"from"`            // the compaction revision above which it was computed; 0 or less for none
	Fault  string `json:"fault,omitempty"` // why there is no HashKV
	// Applied is the raft index that the member had applied when it was at Revision; 0 if that is not known.
	Applied  uint64 `json:"applied,omitempty"`
	Revision int64  `json:"revision,omitempty"`
	// Apart is set if the member is in another cluster than the others, with the same cluster ID.
	Apart bool `json:"apart,omitempty"`
}

// sameSpan reports whether both hashes cover the same revisions.
func (s MemberHash) sameSpan(other MemberHash) bool {
	return s.Fault == "" && other.Fault == "" && max(s.From, 0) == max(other.From, 0)
}

// against compares the data of two members. Members that have applied the same raft log hold the same data.
func (s MemberHash) against(other MemberHash) (comparable, equal bool) {
	sameIndex, sameSpan := s.Applied > 0 && s.Applied == other.Applied, s.sameSpan(other)
	differs := sameIndex && s.Revision != other.Revision || sameSpan && s.HashKV != other.HashKV
	return sameIndex || sameSpan, !differs
}

// divide returns the members that differ from the largest group of equal members, and that group; nothing if no member differs.
func divide(members []MemberHash) (differing, group []string) {
	for _, one := range members {
		var differ, agree []string
		for _, other := range members {
			switch comparable, equal := one.against(other); {
			case comparable && equal || other.Member == one.Member:
				agree = append(agree, other.Member)
			case comparable:
				differ = append(differ, other.Member)
			}
		}
		if len(differ) > 0 && len(agree) > len(group) {
			differing, group = differ, agree
		}
	}
	return differing, group
}

// Separate is the finding that members are of several clusters.
func Separate(clusters string) Finding {
	return Finding{Kind: Inconsistent, Outcome: Damaged, Text: "The members are " + clusters + ". Act on this first: save a snapshot of " +
		"every member. To make one cluster of them, restore all members from the file with the right data, with one new " +
		"--initial-cluster-token and one --initial-cluster. If they belong to clusters that you meant to have, name the members of one."}
}

// CompareLiving compares the members of a running cluster with each other; found is false if none is seen to differ.
func CompareLiving(members []MemberHash) (f Finding, found bool) {
	var apart []string
	for _, m := range members {
		if m.Apart {
			apart = append(apart, m.Member)
		}
	}
	if len(apart) > 0 { // in stored runs
		return Separate("several clusters with one cluster ID; apart from the others are " + names(apart)), true
	}
	differing, group := divide(members)
	if len(differing) == 0 {
		return Finding{}, false
	}
	who := "member " + differing[0] + " differs"
	if len(differing) > 1 {
		who = "members " + names(differing) + " differ"
	}
	return Finding{Kind: Inconsistent, Outcome: Damaged, Text: fmt.Sprintf(
		"Your running cluster is inconsistent: %s from %s. Act on this first: %s.", who, names(group), replaceWrong)}, true
}

// checkLiving compares the members of the running cluster with each other and with the snapshot. It returns the number of members with the
// HashKV of the snapshot.
func (j *judge) checkLiving() (agreeing int) {
	inconsistent, found := CompareLiving(j.ev.Living)
	if found {
		j.notes.damaged(claimLiving, inconsistent, "%s", inconsistent.Text)
	}
	if j.ev.Source == nil || j.ref.bumped() {
		return 0
	}
	snapshot := MemberHash{HashKV: j.ev.Source.HashKV, From: j.ev.Source.HashFrom}
	for _, s := range j.ev.Living {
		switch {
		case !s.sameSpan(snapshot):
		case s.HashKV == snapshot.HashKV:
			agreeing++
		case !found: // otherwise the cluster is at fault, not the snapshot
			j.notes.damaged(claimLiving, Finding{Kind: Diverged, Member: s.Member, Revision: j.ref.revision},
				"member %s of the running cluster has HashKV %d at revision %d, the snapshot has %d",
				s.Member, s.HashKV, j.ref.revision, snapshot.HashKV)
		}
	}
	return agreeing
}

// names joins names: "a, b and c".
func names(all []string) string {
	last := len(all) - 1
	if last == 0 {
		return all[0]
	}
	return strings.Join(all[:last], ", ") + " and " + all[last]
}

func (j *judge) livingClaim() Claim {
	text := fmt.Sprintf("%d/%d members of the running cluster have the HashKV of the snapshot", j.agreeing, len(j.ev.Living))
	for _, s := range j.ev.Living {
		switch {
		case s.Fault != "":
			text += fmt.Sprintf("; %s gives none: %s", s.Member, s.Fault)
		case max(s.From, 0) != max(j.ev.Source.HashFrom, 0):
			text += fmt.Sprintf("; that of %s is above another compaction point, %d, and cannot be compared", s.Member, s.From)
		}
	}
	c := j.notes.claim(claimLiving, text)
	switch {
	case c.State != Proved || j.agreeing > 0:
	case j.ref != nil && j.ref.bumped():
		c.State, c.Text = LeftOut, "the hash of the source is of a bumped revision, which no member of the running cluster has"
	default:
		c.State = LeftOut
	}
	return c
}
