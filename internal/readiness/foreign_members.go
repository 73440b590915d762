package readiness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// ErrStrangers marks a cluster whose member list has members that do not belong to it.
var ErrStrangers = errors.New("the member list has members of another cluster, which count towards the quorum")

// leaderlessFor is how long a cluster may be without a leader until its member list is looked at.
const leaderlessFor = 5 * time.Second

// watchForStrangers ends the wait for a leader if the members know members that are not of this cluster.
func watchForStrangers(ctx context.Context, cluster *harness.Cluster, end context.CancelCauseFunc) {
	await.Sleep(ctx, leaderlessFor)
	_ = await.Until(ctx, await.Condition{Name: "a member list", Interval: time.Second}, func(ctx context.Context) error {
		for _, m := range cluster.Members() {
			strangers, err := strangersOf(ctx, cluster, m)
			if err != nil {
				return err
			}
			if len(strangers) > 0 {
				end(fmt.Errorf("%w: %s lists %s", ErrStrangers, m.Name(), strings.Join(strangers, ", ")))
			}
		}
		return nil
	}) // it ends with the wait for a leader
}

func strangersOf(ctx context.Context, cluster *harness.Cluster, m *harness.Member) (strangers []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	list, err := m.ListAsPeer(ctx)
	if err != nil {
		return nil, err
	}
	for _, listed := range list {
		if !slices.ContainsFunc(cluster.Members(), func(m *harness.Member) bool { return m.ID() == listed.ID }) {
			strangers = append(strangers, fmt.Sprintf("%s (%s)", listed.ID, strings.Join(listed.PeerURLs, " ")))
		}
	}
	return strangers, nil
}
