//go:build integration

package diagnose

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// fate is what has really happened to a member of a generated cluster.
type fate int

const (
	works fate = iota
	stops
	isWiped
	losesDatabase
	losesWAL
	runsAlone        // with its old IDs and with writes
	stopsAlone       // after it has run alone
	stopsWithNewData // the others have restarted empty, and have fewer writes
	isOccupied       // a different etcd has its ports
	isRemoved        // and wiped, as in the middle of a replacement
	neverStarts
	fates
)

// world is the truth from which facts are derived. The command runs on the host of m1.
type world struct {
	Fates    []fate // by member ID minus 1
	Learner  int    // its ID, or 0
	Version  string
	Lost     []string
	Archived []int
	// Configured is the number of members in this host's --initial-cluster.
	Configured int
	// HasExpired is set if the certificates on this host have expired.
	HasExpired bool
}

func drawWorld(random *rand.Rand) (w world) {
	w.Version = []string{"3.4.23", "3.5.16", "3.5.21", "3.6.8"}[random.IntN(4)]
	size := 1 + random.IntN(6)
	if size > 1 && random.IntN(3) == 0 {
		w.Learner = 1 + random.IntN(size)
	}
	w.Configured = 1 + random.IntN(size)
	health := random.IntN(4)
	for id := 1; id <= size; id++ {
		f := fate(random.IntN(int(fates)))
		isOnlyLocal := f == isOccupied || f == stopsWithNewData || f == isRemoved
		if id > 1 && (random.IntN(3) < health || isOnlyLocal) || size == 1 && f >= runsAlone && f != isOccupied {
			f = works
		}
		w.Fates = append(w.Fates, f)
		if random.IntN(4) == 0 {
			w.Lost = append(w.Lost, entry(id).Name)
		}
		if id > 1 && random.IntN(4) == 0 {
			w.Archived = append(w.Archived, id)
		}
	}
	w.HasExpired = random.IntN(10) == 0
	if random.IntN(6) == 0 { // the user repairs the other members from this host
		w.Fates[0] = works
		for i, f := range w.Fates {
			if f != works {
				w.Lost = append(w.Lost, entry(i+1).Name)
			}
		}
	}
	return w
}

// voters returns how many members vote, and how many of them work, without the given ones.
func (w world) voters(without ...int) (all, working int) {
	for i, f := range w.Fates {
		if id := i + 1; id != w.Learner && f != isRemoved && !slices.Contains(without, id) {
			all++
			if f == works {
				working++
			}
		}
	}
	return all, working
}

func (w world) hasQuorum() bool {
	all, working := w.voters()
	return 2*working > all
}

func (w world) list() (list []probe.Listed) {
	for i, f := range w.Fates {
		e := entry(i + 1)
		e.Learner = i+1 == w.Learner
		if f == neverStarts {
			e.Name = ""
			e.ClientURLs = nil
		}
		if f != isRemoved {
			list = append(list, e)
		}
	}
	return list
}

func (w world) facts() Facts {
	f := newFacts()
	f.Lost = w.Lost
	f.Host.Version = w.Version
	f.Host.Data.List = w.list()
	for id := 1; id <= w.Configured; id++ {
		f.Host.Configured = append(f.Host.Configured, configured(id)...)
	}
	if w.HasExpired {
		expired(f)
	}
	for _, id := range w.Archived {
		f.Archives = append(f.Archives, fmt.Sprintf("etcd-files-%d-member.tar.gz", id))
	}
	for i, fate := range w.Fates {
		f.fail(i+1, syscall.ECONNREFUSED)
		if fate == works {
			f.run(w.hasQuorum(), func(r *probe.Response) { r.List = w.list(); r.Status.Version = w.Version }, i+1)
		} else if fate == runsAlone {
			f.run(true, alone, i+1)
		}
	}
	switch d := &f.Host.Data; w.Fates[0] { //nolint:exhaustive // the others leave the files as they are
	case isWiped, neverStarts:
		wiped(f)
	case isRemoved:
		wiped(f)
		f.URLs = entry(2).ClientURLs
		f.Host.Configured = configured(1, 2)
	case losesDatabase:
		d.Damage = "its database is corrupt"
		d.Holds = Holdings{Writes: true, WholeWAL: true}
	case losesWAL:
		d.Damage = "its WAL is corrupt"
	case stopsAlone:
		d.List = three()[:1]
		d.Holds.Revision = 5
	case stopsWithNewData:
		d.Holds.Revision = 200
	case isOccupied:
		stored := *d
		f.runSingle(1, 2)
		*d = stored
	}
	return *f
}

var removal = regexp.MustCompile(`(?:repeat|member) remove (\d)`)

// brokenRule judges a diagnosis by the text of its scripts alone. It returns "" if no rule is broken.
func (w world) brokenRule(d Diagnosis) string {
	own := w.Fates[0]
	if d.Condition == Healthy && own != works && (own != runsAlone || len(d.Members) > 1) {
		return "4: the member on this host is not part of the cluster"
	}
	for _, step := range d.Steps {
		var removed []int
		for _, match := range removal.FindAllStringSubmatch(step.Script, -1) {
			removed = append(removed, int(match[1][0]-'0'))
		}
		all, working := w.voters(removed...)
		adds := strings.Contains(step.Script, "member add")
		addsLearner := strings.Contains(step.Script, "--learner")
		if adds && !addsLearner {
			all++
		}
		wasLearner := strings.Contains(step.Script, fmt.Sprint("--learner -- m", w.Learner)) && slices.Contains(removed, w.Learner)
		needsPromotion := addsLearner && !wasLearner
		hasOwnHistory := own == runsAlone || own == stopsAlone || own == stopsWithNewData
		hasHistory := own == works || own == stops || own == losesDatabase || own == losesWAL || own == isOccupied
		isEmpty := own == isWiped || own == isRemoved || own == neverStarts
		switch {
		case isEmpty && strings.Contains(step.Script, "start-etcd") && !strings.Contains(step.Text, "-state=existing"):
			return "6: the member starts without data"
		case (adds || len(removed) > 0) && w.hasQuorum() && 2*working <= all:
			return "1: the change costs the cluster its quorum"
		case needsPromotion && (w.Learner > 1 && !slices.Contains(removed, w.Learner) || w.Version == "3.5.16") && w.hasQuorum():
			return "1: a learner cannot be added or promoted"
		case strings.Contains(step.Script, "member.old-") && !slices.Contains(w.Lost, "m1") && (hasOwnHistory || hasHistory && !w.hasQuorum()):
			return "2: the data is set aside"
		case !strings.Contains(step.Script, "etcd-drill restore") || step.Alternative && d.Condition != NoDatabase:
		case w.hasQuorum():
			return "3: the cluster works"
		case !step.Alternative && hasHistory && !strings.Contains(step.Script, "} /data"):
			return "3: this host's files are not used"
		case step.Alternative && hasHistory:
			return "3: the backup is offered although this host has all writes"
		case !step.Alternative && w.firstUnaccounted() != 0:
			return fmt.Sprintf("3: m%d is not accounted for", w.firstUnaccounted())
		}
	}
	return ""
}

func (w world) firstUnaccounted() int {
	for i, f := range w.Fates[1:] {
		isDeclared := f != works && slices.Contains(w.Lost, entry(i+2).Name)
		if f != runsAlone && !isDeclared && !slices.Contains(w.Archived, i+2) {
			return i + 2
		}
	}
	return 0
}

func TestNoAdviceBreaksARule(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(5000) {
		w := drawWorld(rand.New(rand.NewPCG(seed, 0)))
		if own := w.Fates[0]; (own == runsAlone || own == stopsAlone) && !slices.Contains(w.Fates, works) {
			continue // nothing on this host remembers the cluster
		}
		d := Decide(w.facts())
		text := textOf(d)
		if broken := w.brokenRule(d); broken != "" {
			t.Fatalf("seed %d breaks rule %s\n%+v\n%s: %s", seed, broken, w, d.Condition, text)
		}
		if d.Condition != Healthy && len(d.Steps) == 0 || d.Cluster == identity.ClusterID(11) {
			t.Fatalf("seed %d has no steps, or describes the wrong cluster\n%+v\n%s: %s", seed, w, d.Condition, text)
		}
		for _, phrase := range []string{"--learner", "as a voting member", "member.old-", "etcd-drill restore", "is healthy,", "any healthy"} {
			seen[phrase] += min(strings.Count(text, phrase), 1)
		}
	}
	for phrase, count := range seen {
		if count < 50 {
			t.Errorf("only %d diagnoses contain %q, which is too few to test a rule", count, phrase)
		}
	}
}
