package memberfiles

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ObstacleKind classifies an Obstacle.
type ObstacleKind string

// The kinds of obstacles.
const (
	V2Data         ObstacleKind = "v2 data"
	V2Requests     ObstacleKind = "v2 requests"
	StoredLearners ObstacleKind = "stored learners"
	Leftovers      ObstacleKind = "leftover members"
)

// Obstacle is a defect that harms a member that runs etcd 3.6 or later on its existing files. A restore erases it.
type Obstacle struct {
	Kind ObstacleKind
	// Problem starts in lowercase, and Cure in uppercase. Neither ends with a period. TestCures follows every cure.
	Problem, Cure string
}

// MayPreventStart reports whether etcd 3.6 can exit because of the obstacle.
func (o Obstacle) MayPreventStart() bool { return o.Kind != Leftovers }

// RestoreWithoutLeftovers is the cure for Leftovers once a cluster runs etcd 3.6, whose members panic if the v2 store lacks a member that
// is being removed (mustDeleteMemberFromStore in etcd's membership package).
const RestoreWithoutLeftovers = "Do not run `etcdctl member remove` for such an entry, because that can crash every member on etcd 3.6. " +
	"To correct the list, stop the clients, save a snapshot, and restore it with --member for each real member"

// RemoveLeftovers is the cure once every member runs etcd 3.7 or later.
const RemoveLeftovers = "To correct the list, run `etcdctl member remove` with the ID of such an entry"

const (
	// The latest releases of 3.5 correct the database whenever a member starts (UpdateAttributes in etcd's membership package).
	restartOnLatest = "Before you upgrade to 3.6, restart each member in turn on the latest etcd 3.5 release, which corrects the list"
	// etcd replays only the entries after its last Raft snapshot.
	takeRaftSnapshot = "restart each member in turn on etcd 3.5 with --snapshot-count=1 and without --enable-v2. " +
		"Set --snapshot-count back when you upgrade"
)

// UpgradeObstacles returns the obstacles in a member's database and its other files. For a database alone, use the zero Files. isComplete
// is false if the Raft state is missing or incomplete, so that there may be more.
func (f *Files) UpgradeObstacles(database recovery.Source) (obstacles []Obstacle, isComplete bool) {
	raft, isComplete := f.raftMembers(database.RaftIndex)
	release := database.RecordedRelease()
	usesV2Store := release == "" || etcdversion.UsesV2Store(release)
	if usesV2Store {
		obstacles = slices.Concat(f.v2Obstacles(), learnerObstacles(database, raft))
	}
	problem := describeLeftovers(database, raft, isComplete)
	switch {
	case problem == "":
	case usesV2Store:
		problem += ". etcd 3.6 takes its members from that list (etcd-io/etcd#20967)"
		obstacles = append(obstacles, Obstacle{Kind: Leftovers, Problem: problem, Cure: restartOnLatest})
	case etcdversion.CanRemoveLeftover(release):
		obstacles = append(obstacles, Obstacle{Kind: Leftovers, Problem: problem + " (etcd-io/etcd#20967)", Cure: RemoveLeftovers})
	default:
		obstacles = append(obstacles, Obstacle{Kind: Leftovers, Problem: problem + " (etcd-io/etcd#20967)", Cure: RestoreWithoutLeftovers})
	}
	return obstacles, isComplete
}

func (f *Files) v2Obstacles() []Obstacle {
	content := f.v2Content()
	var found, deletions []string
	if content.hasAccounts { // first, because they may protect the keys
		found = append(found, "v2 API users or roles")
		deletions = append(deletions, "`auth disable`", "`user remove NAME`", "`role remove NAME`")
	}
	if content.hasKeys {
		found = append(found, "v2 API keys or directories")
		deletions = append(deletions, "`rm --recursive KEY`")
	}
	switch {
	case len(found) > 0:
		return []Obstacle{{
			Kind:    V2Data,
			Problem: "the data directory has " + strings.Join(found, " and ") + ", on which etcd 3.6 refuses to start",
			Cure: "Move the clients and any data that they need to the v3 API. On etcd 3.5 with --enable-v2, delete the v2 data with " +
				english.WordSeries(deletions, "and") + " in etcdctl 3.5, with ETCDCTL_API=2. Then " + takeRaftSnapshot +
				". Upgrade to 3.6.3 or later, because earlier releases also refuse the empty v2 directories that remain (etcd-io/etcd#20370)",
		}}
	case content.requests > 0:
		return []Obstacle{{
			Kind: V2Requests,
			Problem: fmt.Sprintf("the WAL has %s, on which etcd 3.6 panics. With --enable-v2, even a /health probe writes one",
				english.Plural(content.requests, "v2 API request", "")),
			Cure: "Before you upgrade, " + takeRaftSnapshot,
		}}
	}
	return nil
}

// learnerObstacles finds the promotions that etcd 3.5.1 to 3.5.19 have not written to the database.
func learnerObstacles(database recovery.Source, raft raftMembers) []Obstacle {
	stored := readStoredMembers(database.Path)
	learners := membersWhere(database.Members, func(m ledger.MemberSeat) bool {
		index, isVoter := raft.voterAt[m.ID]
		isPromoted := isVoter && index <= database.RaftIndex || slices.Contains(stored.confState.Voters, uint64(m.ID))
		return isPromoted && slices.Contains(stored.learners, uint64(m.ID))
	})
	if len(learners) == 0 {
		return nil
	}
	return []Obstacle{{
		Kind: StoredLearners,
		Problem: fmt.Sprintf("the database lists %s that the cluster has promoted: %s. etcd 3.6 can treat such a voter as a learner, or "+
			"refuse to start (etcd-io/etcd#19557)", english.Plural(len(learners), "learner", ""), DescribeMembers(learners)),
		Cure: restartOnLatest,
	}}
}

// describeLeftovers returns "" if nothing shows that the database lists members that do not exist.
func describeLeftovers(database recovery.Source, raft raftMembers, hasRaft bool) string {
	format := "the database lists %s that the cluster does not have: %s"
	isSuspect := func(m ledger.MemberSeat) bool { return raft.isLeftover(m.ID, database.RaftIndex) }
	if !hasRaft {
		format = "the database lists %s that cannot all exist, because they share peer URLs: %s"
		isSuspect = func(m ledger.MemberSeat) bool {
			return slices.ContainsFunc(database.Members, func(other ledger.MemberSeat) bool {
				return other.ID != m.ID && slices.ContainsFunc(m.PeerURLs, func(url string) bool { return slices.Contains(other.PeerURLs, url) })
			})
		}
	}
	suspects := membersWhere(database.Members, isSuspect)
	if len(suspects) == 0 {
		return ""
	}
	return fmt.Sprintf(format, english.Plural(len(suspects), "member", ""), DescribeMembers(suspects))
}

// DescribeMembers lists members for a message. It includes their IDs, because the names in a database can be missing or repeated.
func DescribeMembers(members []ledger.MemberSeat) string {
	var words []string
	for _, m := range members {
		if m.Name == "" {
			words = append(words, m.ID.String())
		} else {
			words = append(words, fmt.Sprintf("%s (%s)", shell.Escape(m.Name), m.ID))
		}
	}
	slices.Sort(words)
	return english.WordSeries(words, "and")
}
