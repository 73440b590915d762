package observation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// errNoLeader means that the observation cannot start, because the members at the given URLs have no quorum.
var errNoLeader = errors.New("no member has a leader")

// explainFailedStart replaces the error of the first requests, which is usually a timeout, if the members respond but have no leader.
func (o *Observation) explainFailedStart(ctx context.Context, err error) error {
	members, surveyErr := o.connection(o.config.Endpoints).Survey(ctx)
	if surveyErr != nil || slices.ContainsFunc(members, func(m fetch.MemberStatus) bool { return m.Leader != 0 }) {
		return err
	}
	return problem.Next(fmt.Errorf("%w at %s, so nothing can be written", errNoLeader, strings.Join(o.config.Endpoints, ", ")),
		"Wait until the cluster has quorum")
}
