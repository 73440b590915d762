package verify

import "fmt"

// The claims of a verdict, in the order of their lines.
const (
	claimOutage   = "outage"
	claimPrefix   = "prefix"
	claimSource   = "source" // of a drill without a ledger; its findings are noted under claimPrefix
	claimLiving   = "living"
	claimMembers  = "members"
	claimBump     = "bump"
	claimIdentity = "identity"
	claimFence    = "fence"
	claimState    = "state"
	claimWatch    = "watch"
	claimClients  = "clients"
	claimCanary   = "canary"
	claimRan      = "version"
	claimUse      = "use" // of the recovered cluster, which was then killed
	claimNone     = ""    // for findings on the drill as a whole, which change no claim
)

// firstFormat is the first format whose evidence has what it takes to judge a claim. Add a new claim here, with the present one.
func firstFormat(claim string) int {
	switch claim {
	case claimClients:
		return 2
	case claimRan:
		return 3
	}
	return 1
}

// findings collects the findings and their effect on each claim.
type findings struct {
	format   int // of the evidence
	findings []Finding
	hazards  []Finding
	count    int
	damage   map[string]int    // by claim
	doubt    map[string]string // by claim: the first reason why it could not be judged
	kinds    map[kindOfClaim]int
	sampled  map[string]bool  // claims that were only partly checked; their text says which part
	against  map[string]bool  // members with damaged data
	outcomes map[Outcome]bool // of all findings
	// seen holds the kinds of the findings by outcome, and spared counts those for which an earlier finding was dropped.
	seen   map[kindOfOutcome]bool
	spared int
}

type kindOfOutcome struct {
	outcome Outcome
	kind    Kind
}

type kindOfClaim struct {
	claim string
	kind  Kind
}

func newNotes(format int) *findings {
	return &findings{
		format:   format,
		damage:   make(map[string]int),
		doubt:    make(map[string]string),
		kinds:    make(map[kindOfClaim]int),
		sampled:  make(map[string]bool),
		against:  make(map[string]bool),
		outcomes: make(map[Outcome]bool),
		seen:     make(map[kindOfOutcome]bool),
	}
}

// damaged adds a finding that disproves the claim. The text says what was expected and what was found.
func (n *findings) damaged(claim string, f Finding, format string, args ...any) {
	if n.format < firstFormat(claim) {
		return
	}
	f.Outcome = Damaged
	n.damage[claim]++
	if claim == claimMembers && f.Member != "" {
		n.against[f.Member] = true
	}
	n.add(claim, f, format, args)
}

// against returns a function that adds findings against a member, which disprove the claim. Their text begins with the name of the member.
func (j *judge) against(claim string, m Member) func(kind Kind, format string, args ...any) {
	return func(kind Kind, format string, args ...any) {
		j.notes.damaged(claim, Finding{Kind: kind, Member: m.Name}, "member %s "+format, append([]any{m.Name}, args...)...)
	}
}

// doubted adds a reason why the claim cannot be judged.
func (n *findings) doubted(claim string, f Finding, format string, args ...any) {
	if n.format < firstFormat(claim) {
		return
	}
	f.Outcome = Inconclusive
	if n.doubt[claim] == "" {
		n.doubt[claim] = fmt.Sprintf(format, args...)
	}
	n.add(claim, f, format, args)
}

// hazard notes a proven danger that does not change the verdict.
func (n *findings) hazard(format string, args ...any) {
	n.hazards = append(n.hazards, Finding{Kind: Hazard, Outcome: Intact, Text: fmt.Sprintf(format, args...)})
}

func (n *findings) add(claim string, f Finding, format string, args []any) {
	f.Text = fmt.Sprintf(format, args...)
	n.count++
	n.kinds[kindOfClaim{claim, f.Kind}]++
	n.outcomes[f.Outcome] = true
	kind := kindOfOutcome{f.Outcome, f.Kind}
	switch first := !n.seen[kind]; {
	case len(n.findings) < MaxFindings:
		n.findings = append(n.findings, f)
	case first: // keep one of each kind
		n.spared++
		n.findings[MaxFindings-n.spared] = f
	}
	n.seen[kind] = true
}

// claim returns one line of the proof, with the state that follows from the findings. The text of a doubtful claim is the reason for the
// doubt.
func (n *findings) claim(name, text string) Claim {
	switch {
	case n.damage[name] > 0:
		return Claim{Name: name, State: Disproved, Text: text}
	case n.doubt[name] != "":
		return Claim{Name: name, State: LeftOut, Text: n.doubt[name]}
	case n.sampled[name]:
		return Claim{Name: name, State: Sampled, Text: text}
	default:
		return Claim{Name: name, State: Proved, Text: text}
	}
}
