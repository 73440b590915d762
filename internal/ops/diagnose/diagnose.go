// Package diagnose finds out what is wrong with a cluster, and which step loses least.
//
// Run collects Facts, and changes nothing. Decide turns them into a Diagnosis without any I/O, in four stages: it assigns a State to each
// member, derives the Condition from those states, writes the advice for that condition, and passes the advice through the safety rules.
//
// Package probe identifies the running members and proves quorum, and Run adds the facts about this host. Each proposed step declares its
// effect, which rules.go checks against the rules in docs/diagnose.md#safety-rules. A script's first command runs diagnose again and looks
// for the script in the result, so the rules are not repeated in shell. Only lineage.go decides whether the cluster has a member's keys.
// The commands that stop, start and reconfigure etcd come from package node. A game day chooses its solution with the same [ConditionOf].
package diagnose

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// Diagnosis is the result of the diagnose command.
type Diagnosis struct {
	Condition Condition `json:"condition"`
	// Summary says what is wrong.
	Summary string             `json:"summary"`
	Cluster identity.ClusterID `json:"cluster,omitempty"`
	// Quorum is set if a member has served a linearizable read.
	Quorum  bool     `json:"quorum"`
	Alarms  []string `json:"alarms,omitempty"`
	Members []Member `json:"members"`
	Notes   []string `json:"notes,omitempty"`
	Steps   []Step   `json:"steps,omitempty"`
	// Occupied lists the URLs of this host's member at which a different etcd responds.
	Occupied []string `json:"occupied,omitempty"`
}

// BackupURLs returns the client URLs of the members that are best to save a snapshot from. Members with quorum come before those without,
// and then the preferred URLs before the others.
func (d Diagnosis) BackupURLs(preferred []string) []string {
	for _, state := range []State{Serving, NoQuorum} {
		list := members(d.Members).in(state).where(Member.responds)
		if chosen := list.where(func(m Member) bool { return slices.Contains(preferred, m.ClientURL) }); len(chosen) > 0 {
			list = chosen
		}
		if len(list) > 0 {
			return list.clientURLs()
		}
	}
	return nil
}

// Step is one thing for the user to do.
type Step struct {
	// On is the member on whose host the step must be taken. It is empty for this host.
	On   string `json:"on,omitempty"`
	Text string `json:"text"`
	// Script holds the step's shell commands, if it has any. It is safe to run more than once, and on any host unless Text says where.
	Script string `json:"script,omitempty"`
	// Alternative is set if the step applies only under a condition that Text states.
	Alternative bool `json:"alternative,omitempty"`

	// commands become Script once the rules have accepted the effect.
	commands []string
	effect   effect
	// refusal introduces the reason if a rule rejects an alternative. Without it, the alternative is dropped.
	refusal string
}

// Member is an entry of the member list, and what was observed about it.
type Member struct {
	// Name is the member's ID if it has no name yet.
	Name     string            `json:"name"`
	ID       identity.MemberID `json:"id,omitempty"`
	PeerURLs []string          `json:"peerURLs"`
	// ClientURL is where the member responded, or else its first advertised client URL.
	ClientURL string `json:"clientURL,omitempty"`
	Learner   bool   `json:"learner,omitempty"`
	Leader    bool   `json:"leader,omitempty"`
	// Local is set for the member on this host.
	Local    bool  `json:"local,omitempty"`
	State    State `json:"state"`
	Revision int64 `json:"revision,omitempty"`
	// Detail is the observation from which State follows, if that is not obvious.
	Detail string `json:"detail,omitempty"`

	unstarted    bool           // it has never published its client URLs
	nameless     bool           // Name is its ID
	unlisted     bool           // only this host's settings or files say that it belongs to the cluster
	running      bool           // an etcd responds in its place
	answersPeers bool           // it responds at the peer URL in the member list
	movedTo      string         // the peer URL in this host's settings at which it responds instead
	needsLogin   bool           // it has denied an anonymous request
	ownSize      int            // the number of members of its own cluster, if it is Separate
	isWaiting    bool           // that cluster has never had quorum
	response     probe.Response // from its client URL; the zero value if it has not identified itself there

	duplicateOf identity.MemberID // the member that has the same peer URL, and for which the responses there count; or 0
}

// State is what was observed about one member. It says whether the member can take part in the cluster, but not what its files still
// hold. The values are part of the JSON output.
type State string

// The states of a member that is running.
const (
	Serving     State = "healthy"         // it serves linearizable reads
	NoQuorum    State = "no-quorum"       // it belongs to the cluster, but serves no linearizable reads
	Unreachable State = "unreachable"     // its peers are connected to it, but it cannot be read from here
	Rejected    State = "bad-certificate" // no TLS connection to it can be established
	Separate    State = "separate"        // it belongs to a different cluster
	Hung        State = "hung"            // it has locked its data, but does not respond
)

// The states of a member that may not be running.
const (
	Down       State = "down"        // its host refuses connections
	Silent     State = "no-response" // nothing responds at its addresses
	NotStarted State = "not-started" // it was added, but has never joined
	Stopped    State = "stopped"     // it has its data
	NoData     State = "no-data"     // its data is missing, or is not this member's
	Corrupt    State = "corrupt"     // its files are damaged, or its data differs from the majority's
	Ahead      State = "ahead"       // it may have data that the other members lack
	Lost       State = "lost"        // the user has said that its data is gone
	Removed    State = "removed"     // the member on this host is not in the member list
	Unchecked  State = "unchecked"   // it was not contacted, because only files were specified
)

// isLost reports whether the member cannot contribute to a quorum again without being replaced.
func (m Member) isLost() bool { return m.is(Separate, NoData, Corrupt, Lost, Removed) }

func (m Member) is(states ...State) bool { return slices.Contains(states, m.State) }

// runsAlone reports whether the member runs as a separate cluster of one.
func (m Member) runsAlone() bool { return m.is(Separate) && m.ownSize == 1 }

// hasMisjoined reports whether the member was added, but has then been started as a new cluster.
func (m Member) hasMisjoined() bool { return m.is(NotStarted) && m.running }

func (m Member) votes() bool { return !m.Learner && !m.unlisted }

// responds reports whether the member has identified itself at its client URL.
func (m Member) responds() bool { return m.response.Status.Endpoint != "" }

// members is a member list.
type members []Member

func (list members) where(keep func(Member) bool) members {
	return slices.DeleteFunc(slices.Clone(list), func(m Member) bool { return !keep(m) })
}

func (list members) in(states ...State) members {
	return list.where(func(m Member) bool { return m.is(states...) })
}

func (list members) voters() members { return list.where(Member.votes) }

// majority returns the number of voters that a quorum needs.
func (list members) majority() int { return len(list.voters())/2 + 1 }

func (list members) hasQuorum() bool { return len(list.voters().in(Serving)) > 0 }

// local returns the member on this host, or the zero value.
func (list members) local() Member {
	if i := slices.IndexFunc(list, func(m Member) bool { return m.Local }); i >= 0 {
		return list[i]
	}
	return Member{}
}

func (list members) remote() members { return list.where(func(m Member) bool { return !m.Local }) }

// without returns the members other than m.
func (list members) without(m Member) members {
	if m.Local {
		return list.remote()
	}
	return list.where(func(other Member) bool { return other.ID != m.ID })
}

func (list members) listed() members { return list.where(func(m Member) bool { return !m.unlisted }) }

func (list members) has(matches func(Member) bool) bool { return slices.ContainsFunc(list, matches) }

func (list members) names() (names []string) {
	for _, m := range list {
		names = append(names, m.Name)
	}
	return names
}

// clientURLs returns the members' client URLs, as far as they are known.
func (list members) clientURLs() (urls []string) {
	for _, m := range list {
		if m.ClientURL != "" && !slices.Contains(urls, m.ClientURL) {
			urls = append(urls, m.ClientURL)
		}
	}
	return urls
}
