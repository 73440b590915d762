package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Verb is the action that a Step performs on its member.
type Verb string

// The actions.
const (
	DoRestore Verb = "restore" // create the data directory from the backup
	DoStart   Verb = "start"   // start the process
	DoForce   Verb = "force"   // start the process with --force-new-cluster, which the next start must omit
	DoStop    Verb = "stop"    // stop the process with SIGTERM
	DoAwait   Verb = "await"   // wait until the member serves a linearizable read
	DoErase   Verb = "erase"   // delete the data directory
	DoRemove  Verb = "remove"  // remove the member from the cluster, through another member
	DoAdd     Verb = "add"     // add the member to the cluster, through another member, with an empty data directory
	DoPromote Verb = "promote" // make the member a voter when it has caught up; its DoAdd has added it as a learner
)

// Step is one action in a plan that recovers through a running cluster.
type Step struct {
	Do     Verb   `json:"do"`
	Member string `json:"member"`
	Via    string `json:"via,omitempty"` // the member that receives a DoAdd, DoPromote or DoRemove request
	// Command is the equivalent shell command.
	Command string `json:"command"`
	// On is the name of the member on whose host the command runs.
	On string `json:"on"`
}

// String formats the step as a runbook line.
func (s Step) String() string { return s.Command + "  # on " + Quote(s.On) }

// stepBuilder accumulates the steps of a plan and records the first error.
type stepBuilder struct {
	layout   harness.Layout // includes every member of the recovered cluster
	places   harness.Placer
	dataDir  func(member string) string // returns a member's new data directory; nil to use the one from places
	learners bool                       // see WithLearners
	steps    []Step
	err      error
}

// seat returns the named member of the layout. The caller must have validated the name.
func (b *stepBuilder) seat(name string) harness.Seat {
	return b.layout.Seats[slices.Index(b.layout.Names(), name)]
}

func (b *stepBuilder) place(name string) harness.Place {
	place, err := b.places.Place(name)
	b.err = cmp.Or(b.err, err)
	return place
}

func (b *stepBuilder) add(step Step) {
	step.On = cmp.Or(step.Via, step.Member)
	b.steps = append(b.steps, step)
}

// start adds a step that starts a member with the given initial cluster. extraFlags override default flags of the same name.
func (b *stepBuilder) start(do Verb, name string, initialCluster []string, extraFlags ...string) {
	place := b.place(name)
	if b.dataDir != nil {
		place.DataDir = b.dataDir(name)
	}
	layout := harness.Layout{Token: b.layout.Token}
	for _, other := range initialCluster {
		layout.Seats = append(layout.Seats, b.seat(other))
	}
	flags := slices.DeleteFunc(harness.Flags(layout, b.seat(name), place), func(flag string) bool {
		flagName, _, _ := strings.Cut(flag, "=")
		return slices.ContainsFunc(extraFlags, func(extra string) bool { return strings.HasPrefix(extra, flagName+"=") })
	})
	words := slices.Concat([]string{"etcd"}, flags, extraFlags)
	for i, word := range words {
		words[i] = Quote(word)
	}
	b.add(Step{Do: do, Member: name, Command: strings.Join(words, " ")})
}

// etcdctl returns an etcdctl command that connects to the member via. The words must already be quoted.
func (b *stepBuilder) etcdctl(via string, words ...string) string {
	flags := harness.CtlFlags(b.place(via))
	for i, flag := range flags {
		flags[i] = Quote(flag)
	}
	return strings.Join(slices.Concat([]string{"etcdctl"}, flags, words), " ")
}

func (b *stepBuilder) await(name string) {
	b.add(Step{Do: DoAwait, Member: name, Command: b.etcdctl(name, "endpoint health")})
}

func (b *stepBuilder) stop(name string) {
	b.add(Step{Do: DoStop, Member: name, Command: "pkill -TERM -x etcd"})
}

func (b *stepBuilder) erase(name string) {
	b.add(Step{Do: DoErase, Member: name, Command: "rm -rf " + Quote(b.place(name).DataDir)})
}

func (b *stepBuilder) remove(name, via string, id fmt.Stringer) {
	b.add(Step{Do: DoRemove, Member: name, Via: via, Command: b.etcdctl(via, "member remove", id.String())})
}

// join adds the steps that add a member to a cluster consisting of others, start it without data, and wait for it.
func (b *stepBuilder) join(name, via string, others []string) {
	add := []string{"member add", Quote(name), "--peer-urls=" + Quote(b.seat(name).PeerURL)}
	if b.learners {
		add = append(add, "--learner")
	}
	b.add(Step{Do: DoAdd, Member: name, Via: via, Command: b.etcdctl(via, add...)})
	b.start(DoStart, name, append(slices.Clone(others), name), "--initial-cluster-state=existing")
	if b.learners {
		id := `"$(` + b.etcdctl(via, "member list") + ` | awk -F ', ' '$6 == "true" {print $1}')"` // of the only learner
		b.add(Step{Do: DoPromote, Member: name, Via: via, Command: b.etcdctl(via, "member promote", id)})
	}
	b.await(name)
}
