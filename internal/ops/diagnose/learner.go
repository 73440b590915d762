package diagnose

import (
	"fmt"
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// An obstacle keeps a member from being added as a learner and then promoted.
type obstacle struct {
	// reason continues a sentence after "because", and remedy starts one.
	reason string
	remedy string
	// choices are alternatives, each of which removes the obstacle.
	choices []Step
}

// learnerObstacle returns the obstacle that the user must remove first, or the zero value. The versions come before a different learner,
// because they also decide whether that learner can be promoted.
func (c cluster) learnerObstacle(newcomer Member) obstacle {
	if unread := c.members.in(Serving).where(func(m Member) bool { return !m.responds() }); len(unread) > 0 {
		return obstacle{reason: "the etcd version of " + unread[0].Name + " is unknown", remedy: "Specify a client URL for each member"}
	}
	if reason := c.whyNoPromotion(); reason != "" {
		return obstacle{reason: reason, remedy: "Upgrade etcd on every host"}
	}
	learners := c.members.without(newcomer).listed().where(func(m Member) bool { return m.Learner })
	if len(learners) == 0 {
		return obstacle{}
	}
	other := learners[0]
	removal := c.remove(other)
	removal.Text = fmt.Sprintf("To remove the learner %s, which you can add again later:", other.Name)
	o := obstacle{
		reason:  "etcd allows only one learner, and " + other.Name + " has not been promoted or removed",
		remedy:  "Remove " + other.Name,
		choices: []Step{removal},
	}
	if other.is(Serving) {
		o.remedy = "Promote or remove " + other.Name
		o.choices = []Step{c.promote(other), removal}
	}
	return o
}

func (c cluster) canJoinAsLearner(newcomer Member) bool {
	return c.learnerObstacle(newcomer).reason == ""
}

// promote returns the alternative that makes a running learner a voter.
func (c cluster) promote(m Member) Step {
	text := fmt.Sprintf("If %s is meant to vote, run this on any voting member. etcd refuses until the learner has caught up.", m.Name)
	if reason := c.whyNoPromotion(); reason != "" {
		text += " Upgrade first, because " + reason + "."
	}
	return Step{Text: text, Script: "etcdctl member promote " + m.ID.String(), Alternative: true}
}

// whyNoPromotion names a member whose etcd version would forget a promotion, or returns "".
func (c cluster) whyNoPromotion() string {
	versions := map[string]string{}
	if c.Host != nil {
		versions[c.Host.Name] = c.Host.Version
	}
	for _, m := range c.members.in(Serving) {
		versions[m.Name] = m.response.Status.Version
	}
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		if etcdversion.LosesMemberUpdates(versions[name]) {
			return fmt.Sprintf("%s runs etcd %s, which does not store promotions before %s",
				name, versions[name], etcdversion.FirstToStoreMemberUpdates)
		}
	}
	return ""
}
