package drill

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/external"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// surveyGiven describes the observed cluster as seen through the given URLs. It contacts no other URL.
func (o *Observation) surveyGiven(ctx context.Context) (*external.Cluster, error) {
	living := o.living(o.asked.Endpoints)
	members, err := living.Survey(ctx)
	if err != nil {
		return nil, err
	}
	from, err := fetch.Choose(members)
	if err != nil {
		return nil, err
	}
	return &external.Cluster{Living: living, Members: members, From: from}, nil
}

// findMembers looks for the members behind a single given URL, which may be a load balancer. If all of them are reachable and have this
// run's keys, their URLs are used to detect the outage and to read the recovered cluster. They are never used for writes.
func (o *Observation) findMembers(ctx context.Context) error {
	if len(o.asked.Endpoints) > 1 {
		return nil
	}
	seen, err := external.Marker{Prefix: o.options().Access().Prefix}.LookAt(ctx, o.living(o.asked.Endpoints))
	if err != nil {
		return fmt.Errorf("find the cluster's members: %w", err)
	}
	var urls []string
	for _, m := range seen.Now.Members {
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

// lookAtRecovered describes the cluster that acknowledged the first write after the outage.
func (o *Observation) lookAtRecovered(ctx context.Context) (external.Restored, error) {
	marker := external.Marker{Prefix: o.options().Access().Prefix + string(o.first.Canary.Key), Known: o.memberURLs}
	return marker.LookAt(ctx, o.living(o.asked.After))
}
