//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

const (
	plainDiagnose = "etcd-drill diagnose"
	// networkAdvice is part of the step that tells the operator to fix the network.
	networkAdvice = "every member can reach"
	// Advice counts as a loop after maxRounds diagnoses, or if one diagnosis has been the same maxRepeats times.
	maxRounds  = 60
	maxRepeats = 8
)

// onCall is an operator who knows which hosts exist, and otherwise only what diagnose prints.
type onCall struct {
	*outage
	// random makes the operator careless. It is nil for one who is not.
	random *rand.Rand

	round   int
	visited map[string]int // the last round on each host
	// checked holds the hosts on which the cluster was healthy since the last change.
	checked map[string]bool
	starts  map[string]int // how often the operator has tried to start each member
	pasted  []move
	// sentBy is the host on which the previous diagnosis said to stop a member.
	sentBy string
	// waitedIn is the last round in which the operator waited for a comparison to be repeated.
	waitedIn int
}

// move is a command and the host to run it on.
type move struct{ host, command string }

// recover follows the advice until the cluster is healthy. It starts on the given host.
func (o *outage) recover(ctx context.Context, host string) {
	GinkgoHelper()
	Expect(o.follow(ctx, host, nil)).To(BeEmpty(), "the operator could not go on")
}

// follow follows the advice until the cluster is healthy on every host. If the operator cannot go on, it returns the last summary.
func (o *outage) follow(ctx context.Context, host string, random *rand.Rand) (stop string) {
	GinkgoHelper()
	op := &onCall{outage: o, random: random, visited: map[string]int{}, checked: map[string]bool{}, starts: map[string]int{}}
	next := move{host, plainDiagnose}
	repeats := map[string]int{}
	for op.round = 1; op.round <= maxRounds; op.round++ {
		op.pasteOldScript(ctx)
		Expect(o.stale != "" && o.hostNamed(o.stale).isRunning()).To(BeFalse(), "rule 2: the stale member %s has been started", o.stale)
		op.visited[next.host] = op.round
		By(fmt.Sprintf("%s$ %s", next.host, next.command))
		d := o.diagnose(ctx, next.host, next.command)
		By(fmt.Sprintf("%s: %s", d.Condition, d.Summary))
		key := fmt.Sprint(next, d.Summary)
		if repeats[key]++; repeats[key] > maxRepeats {
			break
		}
		// On an overloaded host, diagnose may run out of time, so the operator gives up only after the same result twice.
		if chosen := op.respond(ctx, next, d); chosen.host != "" {
			next = chosen
		} else if chosen.command == "" || repeats[key] > 1 {
			return chosen.command
		}
	}
	Fail(fmt.Sprint("the advice loops: ", o.seen))
	return ""
}

// respond acts on a diagnosis, and returns the next one to run. A move without a host ends the outage, and its command says why.
func (op *onCall) respond(ctx context.Context, now move, d diagnose.Diagnosis) move {
	GinkgoHelper()
	sentBy := op.sentBy
	op.sentBy = ""
	acted := op.fix(now.host, d)
	for _, step := range d.Steps {
		if step.On != "" || strings.HasPrefix(step.Script, plainDiagnose) {
			break
		}
		if step.Alternative || step.Script == "" {
			acted = op.isOutside && op.doByHand(now.host, step) || acted
			continue
		}
		if strings.Contains(step.Text, "Start it") {
			if op.starts[now.host]++; op.starts[now.host] > 1 && strings.Contains(fmt.Sprint(d.Notes), "last fatal message") {
				op.starts[now.host] = 0
				return move{now.host, alternative(d, "If the log blames its data").Script}
			}
		}
		switch outcome := op.pasteCarelessly(ctx, now.host, step.Script); {
		case outcome == interrupted:
			op.awaitSettled(ctx)
			return now
		case outcome == failed && strings.Contains(step.Script, "--optional-backup"):
			return op.lastResort(ctx, now, d)
		}
		acted = acted || !strings.Contains(step.Text, "Archive them") && !strings.HasPrefix(step.Text, "Save the writes")
	}
	if acted {
		return op.afterChange(ctx, now, d)
	}
	if stop := alternative(d, "has told you to stop"); stop.Script != "" && sentBy != "" {
		op.paste(ctx, now.host, stop.Script)
		clear(op.checked)
		return move{sentBy, alternative(d, "go back to that host").Script}
	}
	if d.Condition == diagnose.Healthy {
		op.expectHealthy(now.host)
		op.checked[now.host] = true
		if host := op.pick(func(name string) bool { return !op.checked[name] }); host != "" {
			return move{host, plainDiagnose}
		}
		return move{}
	}
	clear(op.checked)
	return op.decide(ctx, now, d)
}

// fix does what the steps leave to the operator, and reports whether there was anything.
func (op *onCall) fix(host string, d diagnose.Diagnosis) (acted bool) {
	cause := d.Condition
	if cause == diagnose.Partition {
		Expect(alternative(d, networkAdvice).Text).NotTo(BeEmpty())
	}
	// The member on this host is running, and did not respond on the previous one.
	isRunning := slices.ContainsFunc(d.Members, func(m diagnose.Member) bool { return m.Local && m.State == diagnose.NoQuorum })
	if op.round > 1 && isRunning && alternative(d, networkAdvice).Text != "" || op.round > 8 && alternative(d, "the network").Text != "" {
		cause = diagnose.Partition
	}
	if repair := op.repair[cause]; repair != nil {
		repair()
		delete(op.repair, cause)
		acted = true
	}
	for key, fix := range op.fixes {
		if key[0] == host && alternative(d, key[1]).Text != "" {
			fix()
			delete(op.fixes, key)
			acted = true
		}
	}
	return acted
}

// alternative returns the first step whose text contains a phrase, or the zero value.
func alternative(d diagnose.Diagnosis, phrase string) diagnose.Step {
	if i := slices.IndexFunc(d.Steps, func(s diagnose.Step) bool { return strings.Contains(s.Text, phrase) }); i >= 0 {
		return d.Steps[i]
	}
	return diagnose.Step{}
}

// afterChange returns the command that the steps say to run again.
func (op *onCall) afterChange(ctx context.Context, now move, d diagnose.Diagnosis) move {
	clear(op.checked)
	op.awaitSettled(ctx)
	if again := alternative(d, "Then run diagnose again").Script; again != "" {
		return move{now.host, again}
	}
	return now
}

// pick returns the existing host that the operator has not visited for the longest time, among those that match.
func (op *onCall) pick(matches func(name string) bool) (best string) {
	for _, h := range op.hosts {
		if !op.isGone(h.name) && matches(h.name) && (best == "" || op.visited[h.name] < op.visited[best]) {
			best = h.name
		}
	}
	return best
}

// hostOf returns the host of a member, which may be known only by its ID.
func (op *onCall) hostOf(d diagnose.Diagnosis, member string) string {
	for _, m := range d.Members {
		for _, h := range op.hosts {
			if (m.Name == member || m.ID.String() == member) && slices.Contains(m.PeerURLs, h.peerURL) {
				return h.name
			}
		}
	}
	return member
}

// decide chooses among the steps that lead to a different host or command.
func (op *onCall) decide(ctx context.Context, now move, d diagnose.Diagnosis) move {
	GinkgoHelper()
	// The alternatives to waiting are for a comparison that fails again.
	hasJustWaited := op.waitedIn > 0 && op.waitedIn == op.round-1
	if alternative(d, "Do not start or replace").Text != "" && !hasJustWaited {
		op.waitedIn = op.round
		op.awaitSettled(ctx)
		return now
	}
	if alternative(d, "To keep the data of").Text != "" {
		return op.chooseHistory(ctx, now, d)
	}
	if naming := alternative(d, "it belongs to "+now.host+":"); naming.Script != "" {
		return move{now.host, naming.Script}
	}
	if remove := alternative(d, "To remove the learner"); remove.Script != "" {
		op.pasteCarelessly(ctx, now.host, remove.Script)
		return op.afterChange(ctx, now, d)
	}
	elsewhere := map[string]string{}
	afterRefusal := map[string]string{}
	var gone []string
	for _, step := range d.Steps {
		if host := op.hostOf(d, step.On); op.isGone(host) {
			gone = append(gone, step.On)
		} else if step.On != "" && elsewhere[host] == "" {
			elsewhere[host] = step.Script
		} else if strings.HasPrefix(step.Text, "If restore refuses") {
			afterRefusal[host] = step.Script
		}
	}
	if remove := alternative(d, "is gone for good, remove"); len(gone) > 0 && strings.Contains(remove.Text, "of "+gone[0]+" ") {
		op.pasteCarelessly(ctx, now.host, remove.Script)
		return op.afterChange(ctx, now, d)
	}
	if len(gone) > 0 && alternative(d, "really lost").Script+alternative(d, "cannot be started either").Script != "" {
		return move{now.host, now.command + " --lost " + strings.Join(gone, ",")}
	}
	host := op.pick(func(name string) bool { return elsewhere[name] != "" })
	if stop := slices.IndexFunc(d.Steps, func(s diagnose.Step) bool { return strings.HasSuffix(s.Text, "top it first.") }); stop >= 0 {
		host = cmp.Or(op.hostOf(d, d.Steps[min(stop+1, len(d.Steps)-1)].On), host)
		op.sentBy = now.host
	}
	switch {
	case host != "" && strings.HasPrefix(elsewhere[host], "etcd-drill restore"):
		op.visited[host] = op.round
		if out, ok := op.run(ctx, host, elsewhere[host]); !ok || strings.Contains(out, "has already been completed") {
			return move{host, afterRefusal[host]}
		}
		return op.afterChange(ctx, now, d)
	case host != "":
		return move{host, elsewhere[host]}
	case alternative(d, "not shown here").Text != "":
		return op.searchHosts(ctx, now, d)
	case alternative(d, "start from the member on this host").Script != "":
		return move{now.host, alternative(d, "start from the member on this host").Script}
	case slices.Contains([]diagnose.Condition{diagnose.Partition, diagnose.Stalled, diagnose.MemberJoining, diagnose.Unknown}, d.Condition):
		// A member may be starting.
		op.awaitSettled(ctx)
		return now
	}
	return move{command: d.Summary}
}

// searchHosts goes to a host that the diagnosis does not know about, or else takes the alternative for a cluster without one.
func (op *onCall) searchHosts(ctx context.Context, now move, d diagnose.Diagnosis) move {
	GinkgoHelper()
	command := alternative(d, "not shown here").Script
	_, lost, _ := strings.Cut(command, "--lost ")
	host := op.pick(func(name string) bool {
		isShown := slices.ContainsFunc(d.Members, func(m diagnose.Member) bool { return op.hostOf(d, m.Name) == name })
		return name != now.host && !isShown && !slices.Contains(strings.Split(lost, ","), name)
	})
	alone := alternative(d, "If it has no other member").Script
	switch {
	case host != "":
		return move{host, command}
	case strings.HasPrefix(alone, plainDiagnose):
		return move{now.host, alone}
	case op.paste(ctx, now.host, alone):
		return op.afterChange(ctx, move{now.host, plainDiagnose}, d)
	}
	return op.lastResort(ctx, now, d)
}

// chooseHistory keeps the data of the preferred member.
func (op *onCall) chooseHistory(ctx context.Context, now move, d diagnose.Diagnosis) move {
	GinkgoHelper()
	best := slices.MaxFunc(d.Members, func(a, b diagnose.Member) int { return cmp.Compare(a.Revision, b.Revision) })
	var choices []diagnose.Step
	for _, step := range d.Steps {
		if strings.HasPrefix(step.Text, "To keep the data of") {
			Expect(step.Alternative).To(BeTrue(), "rule 2: the choice has been made for the user")
			choices = append(choices, step)
		}
	}
	step := choices[0]
	// The operator knows that there were many writes. If no member shows them, they are in the files on this host.
	const many = 10
	if other := choices[len(choices)-1].Text; best.Revision > many && strings.Contains(other, " "+best.Name+" instead") ||
		best.Revision <= many && strings.Contains(other, "restore the cluster from it") {
		step = choices[len(choices)-1]
	}
	if op.stale != "" {
		step = choices[0]
	}
	if op.keeps != "" {
		if step = alternative(d, "To keep the data of "+op.keeps+" instead"); step.Text == "" && now.host != op.keeps {
			return move{op.keeps, plainDiagnose}
		}
	}
	if op.stale != "" && op.keeps == "" {
		op.givenUp = op.stale
	}
	op.stale = ""
	switch {
	case step.Script == "":
		return move{command: d.Summary}
	case strings.HasPrefix(step.Script, plainDiagnose):
		return move{cmp.Or(op.hostOf(d, step.On), now.host), step.Script}
	}
	op.paste(ctx, now.host, step.Script)
	return op.afterChange(ctx, move{now.host, plainDiagnose}, d)
}

// lastResort restores the backup itself, if the advice offers that and there is one.
func (op *onCall) lastResort(ctx context.Context, now move, d diagnose.Diagnosis) move {
	GinkgoHelper()
	if script := alternative(d, "restore the backup itself").Script; script != "" && op.paste(ctx, now.host, script) {
		return op.afterChange(ctx, now, d)
	}
	return move{command: d.Summary}
}

// outcome is how a pasted script has ended.
type outcome int

const (
	succeeded outcome = iota
	failed
	interrupted
)

// pasteCarelessly pastes a script. A careless operator may stop after any of its lines, and may then paste it again.
func (op *onCall) pasteCarelessly(ctx context.Context, host, script string) outcome {
	GinkgoHelper()
	op.pasted = append(op.pasted, move{host, script})
	if op.random != nil && op.round < maxRepeats && op.random.IntN(4) == 0 {
		lines := strings.Split(script, "\n")
		first := max(slices.Index(lines, "  esac")+1, 2)
		at := first + op.random.IntN(len(lines)-first)
		By("stopping before: " + lines[at])
		op.run(ctx, host, strings.Join(slices.Insert(lines, at, "exit"), "\n"))
		op.starts[host] = 0
		if op.random.IntN(2) == 0 {
			return interrupted
		}
	}
	switch out, ok := op.runAndRestore(ctx, host, script); {
	case strings.Contains(out, "no longer applies"):
		return interrupted
	case !ok:
		return failed
	}
	return succeeded
}

func (op *onCall) pasteOldScript(ctx context.Context) {
	GinkgoHelper()
	if op.random != nil && len(op.pasted) > 0 && op.random.IntN(6) == 0 {
		old := op.pasted[op.random.IntN(len(op.pasted))]
		By("pasting an old script on " + old.host)
		op.run(ctx, old.host, old.command)
	}
}

// paste runs a script, and reports whether it has succeeded.
func (o *outage) paste(ctx context.Context, host, script string) bool {
	GinkgoHelper()
	_, ok := o.runAndRestore(ctx, host, script)
	return ok
}

// runAndRestore runs a script and the commands that it prints: replay's remedy, and the restore of the other hosts.
func (o *outage) runAndRestore(ctx context.Context, host, script string) (out string, ok bool) {
	GinkgoHelper()
	out, ok = o.run(ctx, host, script)
	if !ok && strings.Contains(out, "--member NAME=PEER-URL") {
		script = "MEMBERS=" + o.cluster.memberList() + "\n" + script
		out, ok = o.run(ctx, host, script)
	}
	remedies := regexp.MustCompile("(?s)up to revision (\\d+) with this command:\\s+`?(etcd-drill [^`\n]*)").FindAllStringSubmatch(out, -1)
	if !ok && len(remedies) > 0 {
		most := slices.MaxFunc(remedies, func(a, b []string) int { return cmp.Or(cmp.Compare(len(a[1]), len(b[1])), cmp.Compare(a[1], b[1])) })
		if out, ok = o.run(ctx, host, most[2]); ok && strings.HasPrefix(most[2], "etcd-drill replay") {
			out, ok = o.run(ctx, host, script)
		}
	}
	if next := regexp.MustCompile(`(?m)^etcd-drill restore .*--plan.*`).FindString(out); next != "" && ok {
		for _, h := range o.hosts {
			if h.name != host && !o.isGone(h.name) && (!strings.Contains(next, "--member") || strings.Contains(next, h.peerURL)) {
				o.run(ctx, h.name, next) // after a refusal, diagnose says how to go on
			}
		}
	}
	return out, ok
}

// run runs commands that diagnose has printed, and checks that they break no rule.
func (o *outage) run(ctx context.Context, host, script string) (out string, ok bool) {
	GinkgoHelper()
	script = strings.ReplaceAll(script, "etcd-drill restore ", "etcd-drill restore --yes ") // there is no terminal on which to confirm
	remaining := slices.DeleteFunc(slices.Clone(o.cluster), func(n *ownNode) bool { return o.isGone(n.name) })
	if len(remaining) < len(o.cluster) && !o.keepsMembers || o.hasMoved {
		script = "MEMBERS=" + remaining.memberList() + "\n" + regexp.MustCompile(`^MEMBERS=.*`).ReplaceAllString(script, "")
	}
	o.logIn(host)
	check := o.watchRules(ctx, host, script)
	out, err := o.shells[host].run(ctx, "exec 2>&1\n"+script)
	o.restored = o.restored || strings.Contains(out, "Restored ")
	check()
	return out, err == nil
}
