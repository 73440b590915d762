package verify

import "fmt"

// Claim names, in the order in which the report lists them.
const (
	claimOutage         = "outage"
	claimPrefix         = "prefix"
	claimBackup         = "source" // for a drill without a ledger; its findings are recorded under claimPrefix
	claimRunningCluster = "living"
	claimMembers        = "members"
	claimBump           = "bump"
	claimIdentity       = "identity"
	claimFence          = "fence"
	claimState          = "state"
	claimWatch          = "watch"
	claimClients        = "clients"
	claimCanary         = "canary"
	claimVersion        = "version"
	claimCrashTest      = "use" // the crash test after the recovery
	claimNone           = ""    // for findings about the drill as a whole, which affect no claim
)

// firstFormat returns the first evidence format that contains the data needed to judge a claim. Findings for the claim are ignored in
// older evidence, so that a stored run keeps its verdict. Add each new claim here, with the current Format.
func firstFormat(claim string) int {
	switch claim {
	case claimClients:
		return 2
	case claimVersion:
		return 3
	}
	return 1
}

// findings collects the findings and their effect on each claim.
type findings struct {
	format        int       // the evidence format
	list          []Finding // at most MaxFindings
	hazards       []Finding
	count         int                  // the number of findings, including those that did not fit in list
	failures      map[string]int       // the number of failures per claim
	skipReason    map[string]string    // per claim, the first reason why it could not be judged
	kinds         map[claimKind]int    // the number of findings per claim and kind
	failedMembers map[string]bool      // the members whose data is wrong
	outcomes      map[Outcome]bool     // the outcomes that occur among the findings
	seen          map[outcomeKind]bool // the combinations of outcome and kind that have occurred
	replaced      int                  // the number of findings that were overwritten to make room for a new kind
}

type outcomeKind struct {
	outcome Outcome
	kind    Kind
}

type claimKind struct {
	claim string
	kind  Kind
}

func newFindings(format int) *findings {
	return &findings{
		format:        format,
		failures:      make(map[string]int),
		skipReason:    make(map[string]string),
		kinds:         make(map[claimKind]int),
		failedMembers: make(map[string]bool),
		outcomes:      make(map[Outcome]bool),
		seen:          make(map[outcomeKind]bool),
	}
}

// fail records a finding that fails the claim. The text should state what was expected and what was found.
func (fs *findings) fail(claim string, f Finding, format string, args ...any) {
	if fs.format < firstFormat(claim) {
		return
	}
	f.Outcome = Damaged
	fs.failures[claim]++
	if claim == claimMembers && f.Member != "" {
		fs.failedMembers[f.Member] = true
	}
	fs.add(claim, f, format, args)
}

// memberReporter returns a function that records failures of the claim for one member. It prefixes each text with "member NAME".
func (j *judge) memberReporter(claim string, m Member) func(kind Kind, format string, args ...any) {
	return func(kind Kind, format string, args ...any) {
		j.findings.fail(claim, Finding{Kind: kind, Member: m.Name}, "member %s "+format, append([]any{m.Name}, args...)...)
	}
}

// skip records a reason why the claim cannot be judged.
func (fs *findings) skip(claim string, f Finding, format string, args ...any) {
	if fs.format < firstFormat(claim) {
		return
	}
	f.Outcome = Inconclusive
	if fs.skipReason[claim] == "" {
		fs.skipReason[claim] = fmt.Sprintf(format, args...)
	}
	fs.add(claim, f, format, args)
}

// hazard records a confirmed risk that does not change the verdict.
func (fs *findings) hazard(format string, args ...any) {
	fs.hazards = append(fs.hazards, Finding{Kind: Hazard, Outcome: Intact, Text: fmt.Sprintf(format, args...)})
}

// add counts a finding and stores it. Once MaxFindings are stored, a further finding is kept only if its kind is new. It then overwrites
// one of the last findings.
func (fs *findings) add(claim string, f Finding, format string, args []any) {
	f.Text = fmt.Sprintf(format, args...)
	fs.count++
	fs.kinds[claimKind{claim: claim, kind: f.Kind}]++
	fs.outcomes[f.Outcome] = true
	kind := outcomeKind{outcome: f.Outcome, kind: f.Kind}
	switch {
	case len(fs.list) < MaxFindings:
		fs.list = append(fs.list, f)
	case !fs.seen[kind]:
		fs.replaced++
		fs.list[MaxFindings-fs.replaced] = f
	}
	fs.seen[kind] = true
}

// countOf returns the number of findings of one kind that were recorded for the claim.
func (fs *findings) countOf(claim string, kind Kind) int {
	return fs.kinds[claimKind{claim: claim, kind: kind}]
}

// claim returns the named claim with the state that follows from the findings. If the claim could not be judged, the reason replaces the
// text.
func (fs *findings) claim(name, text string) Claim {
	switch {
	case fs.failures[name] > 0:
		return Claim{Name: name, State: Disproved, Text: text}
	case fs.skipReason[name] != "":
		return skippedClaim(name, fs.skipReason[name])
	default:
		return Claim{Name: name, State: Proved, Text: text}
	}
}
