package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/external"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// surveyEndpoints describes the observed cluster as seen through the given URLs. It contacts no other URL.
func (o *Observation) surveyEndpoints(ctx context.Context) (*external.Cluster, error) {
	connection := o.connection(o.config.Endpoints)
	members, err := connection.Survey(ctx)
	if err != nil {
		return nil, err
	}
	from, err := fetch.Choose(members)
	if err != nil {
		return nil, err
	}
	return &external.Cluster{Living: connection, Members: members, From: from}, nil
}

// findMembers looks for the members behind a single given URL, which may be a load balancer. If all of them are reachable and have this
// run's keys, their URLs are used to detect the outage and to read the recovered cluster. They are never used for writes.
func (o *Observation) findMembers(ctx context.Context) error {
	if len(o.config.Endpoints) > 1 {
		return nil
	}
	surveyed, err := external.Marker{Prefix: o.options().Access().Prefix}.Inspect(ctx, o.connection(o.config.Endpoints))
	if err != nil {
		return fmt.Errorf("find the cluster's members: %w", err)
	}
	var urls []string
	for _, m := range surveyed.Current.Members {
		if m.Fault != "" {
			return nil
		}
		urls = append(urls, m.Endpoint)
	}
	if o.sameURLs {
		o.memberURLs = urls
	}
	return o.observer.Monitor(ctx, urls)
}

// surveyRecovered describes the cluster that acknowledged the first write after the outage.
func (o *Observation) surveyRecovered(ctx context.Context) (external.Restored, error) {
	marker := external.Marker{Prefix: o.options().Access().Prefix + string(o.firstWrite.Canary.Key), Known: o.memberURLs}
	return marker.Inspect(ctx, o.connection(o.config.After))
}

// awaitMembers returns the recovered cluster when all members have joined it, or its state after Observed.CompleteWithin.
func (o *Observation) awaitMembers(ctx context.Context) (recovered external.Restored, err error) {
	complete := await.Condition{Name: "all members", Interval: time.Second, Timeout: o.config.CompleteWithin}
	_ = await.Until(ctx, complete, func(ctx context.Context) error { // after a timeout, the last survey shows what is missing
		latest, surveyErr := o.surveyRecovered(ctx)
		if ctx.Err() != nil && recovered.Recovery != nil {
			return ctx.Err() // keep the previous survey, because this one was cut short
		}
		recovered = latest
		err = surveyErr
		if err != nil || !allJoined(recovered.Recovery) {
			return errors.New("not all members have joined")
		}
		return nil
	})
	resolveUnresponsive(recovered.Recovery)
	return recovered, err
}

// allJoined reports whether the survey found no problem with any member.
func allJoined(survey *verify.ExternalRecovery) bool {
	return len(slices.Concat(survey.Missing, survey.Unreached, survey.Refused, survey.Leaderless, survey.Apart, survey.Elsewhere)) == 0
}

// resolveUnresponsive classifies the user's URLs that do not respond and cannot be matched to a member in the member list. If a listed
// member is also missing or unreachable, the URLs are assumed to be that member's and are dropped, so that it is not reported twice.
// Otherwise each URL counts as a member that was never added to the recovered cluster.
func resolveUnresponsive(survey *verify.ExternalRecovery) {
	var memberNames, unknownURLs []string
	for _, name := range survey.Unreached {
		if slices.ContainsFunc(survey.Members, func(m verify.MemberStatus) bool { return m.Name == name && m.Member != 0 }) {
			memberNames = append(memberNames, name)
		} else {
			unknownURLs = append(unknownURLs, name)
		}
	}
	survey.Unreached = memberNames
	if len(survey.Missing)+len(memberNames) == 0 {
		survey.Missing = unknownURLs
		return
	}
	survey.Members = slices.DeleteFunc(survey.Members, func(m verify.MemberStatus) bool { return slices.Contains(unknownURLs, m.Name) })
}

// withPrefix returns the cluster with clients that see only this run's keys.
func (o *Observation) withPrefix(ctx context.Context, cluster *harness.Cluster) *harness.Cluster {
	var members []harness.Started
	for _, m := range cluster.Members() {
		endpoint, _ := m.Endpoint(ctx) // an attached member's endpoint is fixed
		members = append(members, harness.Started{Seat: m.Seat(), ID: m.ID(), Endpoint: endpoint})
	}
	return harness.Attach(cluster.ID(), members, o.options().Access())
}
