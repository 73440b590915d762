package verify

import (
	"cmp"
	"fmt"
	"slices"
)

// Interruption is a recovery that was broken off at its operations, one after the other. Members were started on what was left each time.
type Interruption struct {
	// Beside is the number of other members that were recovered before.
	Beside int `json:"beside"`
	// PowerLoss is set if what was not synced was gone as well.
	PowerLoss bool       `json:"powerLoss,omitempty"`
	Leftovers []Leftover `json:"leftovers"`
}

// Leftover is what a broken recovery has left, and what became of it.
type Leftover struct {
	Number int    `json:"number"`          // of the last operation, from 1; 0 for a recovery that was not begun
	After  string `json:"after,omitempty"` // that operation
	Start  Ending `json:"start"`           // of members that were started on the leftover
	// Again is the ending of members that were started after the recovery was run again; nil if that refused and changed nothing.
	Again *Ending `json:"again,omitempty"`
}

// Ending tells how members ended up that were started.
type Ending struct {
	Kind   EndingKind `json:"kind"`
	Member string     `json:"member,omitempty"` // the member that ended up like this
	Text   string     `json:"text,omitempty"`   // what it said, or how much it has
}

// EndingKind classifies an Ending.
type EndingKind string

// The kinds. All but the first three are traps, because no error tells what is wrong.
const (
	Refused  EndingKind = "refused"  // a member ends
	Complete EndingKind = "complete" // every member has all data and takes writes
	Waits    EndingKind = "waits"    // a member has no leader, and others of its cluster are not recovered yet
	Empty    EndingKind = "empty"    // a member serves clients and has no key of the backup
	Partial  EndingKind = "partial"  // a member serves clients and has other keys than the backup
	Mute     EndingKind = "mute"     // a member has a leader and never takes a write
	Idle     EndingKind = "idle"     // a member never has a leader, although it has all others that it needs
)

// The kinds of findings about traps.
const (
	StartsEmpty  Kind = "starts-empty"  // without the data of the backup, as a new cluster
	JoinsEmpty   Kind = "joins-empty"   // without the data of the backup, beside members that have it
	StartsPartly Kind = "starts-partly" // with a part of the data
	NeverWrites  Kind = "never-writes"  // with a leader, and without ever taking a write
	NeverLed     Kind = "never-led"     // without ever having a leader
)

// trap returns the kind of the finding and what etcd does; an empty kind for what is no trap.
func (e Ending) trap(beside int) (kind Kind, does string) {
	switch e.Kind {
	case Empty:
		if beside > 0 {
			return JoinsEmpty, "etcd joins the restored members without the old keys, and all report healthy"
		}
		return StartsEmpty, "etcd starts empty and takes writes"
	case Partial:
		return StartsPartly, "etcd starts and takes writes with " + e.Text
	case Mute:
		return NeverWrites, "etcd starts, has a leader and never takes a write"
	case Idle:
		return NeverLed, "etcd starts and never has a leader"
	}
	return "", ""
}

// OrWorse returns the worse of two endings.
func (e Ending) OrWorse(other Ending) Ending {
	best := []EndingKind{"", Complete, Waits, Refused, Idle, Mute, Partial, Empty}
	if slices.Index(best, other.Kind) > slices.Index(best, e.Kind) {
		return other
	}
	return e
}

// IsTrap tells whether members run on without an error, and do not work.
func (e Ending) IsTrap() bool {
	kind, _ := e.trap(0)
	return kind != ""
}

// IsTrap tells whether members run on without an error on what is left, or after the recovery was run again, and do not work.
func (l Leftover) IsTrap() bool { return l.Start.IsTrap() || l.Again != nil && l.Again.IsTrap() }

// claimInterrupted is the name of the check.
const claimInterrupted = "interrupted"

// judgeInterruptions returns the verdict on a recovery: damaged if any of its leftovers is a trap.
func judgeInterruptions(all []Interruption) Verdict {
	v := Verdict{Outcome: Intact}
	tried, traps, kinds := 0, 0, map[EndingKind]int{}
	for _, one := range all {
		for _, left := range one.tellingFirst() {
			tried++
			if left.IsTrap() {
				traps++
			}
			kinds[left.Start.Kind]++
			v.Findings = append(v.Findings, left.findings(one)...)
		}
	}
	claim := Claim{Name: claimInterrupted, State: Proved}
	claim.Text = fmt.Sprintf("of %d leftovers, etcd refused to start on %d and had all data on %d", tried, kinds[Refused], kinds[Complete])
	if kinds[Waits] > 0 {
		claim.Text += fmt.Sprintf("; on %d it waited for members that were not restored yet", kinds[Waits])
	}
	switch {
	case tried == 0:
		v.Outcome = Inconclusive
		v.Findings = []Finding{{Kind: NoEvidence, Outcome: Inconclusive, Text: "nothing was interrupted"}}
		claim.State, claim.Text = LeftOut, v.Findings[0].Text
	case traps > 0:
		v.Outcome = Damaged
		claim.State, claim.Text = Disproved, fmt.Sprintf("%d of %d leftovers let etcd start, and it does not work or lacks data", traps, tried)
	}
	slices.SortStableFunc(v.Findings, func(a, b Finding) int { return cmp.Compare(rankOfTrap(a.Kind), rankOfTrap(b.Kind)) })
	v.FindingCount, v.Claims = len(v.Findings), []Claim{claim}
	v.Findings = v.Findings[:min(len(v.Findings), MaxFindings)]
	return v
}

// tellingFirst returns the leftovers with the one of a restore that was not begun at the end, unless others were restored: everybody knows
// that an etcd without data starts empty.
func (i Interruption) tellingFirst() []Leftover {
	if i.Beside > 0 || len(i.Leftovers) == 0 {
		return i.Leftovers
	}
	return append(slices.Clone(i.Leftovers[1:]), i.Leftovers[0])
}

// rankOfTrap sorts traps: data that is silently gone is worse than a member that does not work.
func rankOfTrap(kind Kind) int {
	return slices.Index([]Kind{JoinsEmpty, StartsEmpty, StartsPartly, NeverWrites, NeverLed}, kind)
}

func (l Leftover) findings(of Interruption) (found []Finding) {
	when := "killed after " + l.After
	switch {
	case l.Number == 0:
		when = "not begun at all"
	case of.PowerLoss:
		when = "without power after " + l.After
	}
	add := func(e Ending, when string) {
		kind, does := e.trap(of.Beside)
		if kind == "" {
			return
		}
		f := Finding{Kind: kind, Outcome: Damaged, Text: when + ": " + does}
		if e.Kind == Empty {
			f.Do = "Start etcd with --initial-cluster-state=existing: without data it then ends, or copies the data of the restored members."
		}
		found = append(found, f)
	}
	add(l.Start, when)
	if l.Again != nil {
		add(*l.Again, when+", and run again")
	}
	return found
}
