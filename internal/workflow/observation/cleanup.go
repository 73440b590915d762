package observation

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/k8s/portforward"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// ErrCleaningUp is not a failure. The function that is passed to During returns it if the test has reached its cleanup, and so may have
// begun to delete the cluster. A cluster that goes down from then on has no verdict, and is not waited for.
var ErrCleaningUp = errors.New("the test is cleaning up")

// finishFirst is the remedy for every error that a deletion of the cluster causes during the test's cleanup.
const finishFirst = "Call Finish first, before the test deletes its cluster"

// errDownInCleanup is the result for a cluster that is down during the test's cleanup.
var errDownInCleanup = problem.Next(
	errors.New("the cluster accepts no writes during the test's cleanup, so it was either deleted or has not recovered"), finishFirst)

// explainDeletion returns the conclusion and its error, unless they may result from a deletion during the test's cleanup.
func (o *Observation) explainDeletion(result conclusion, err error) (conclusion, error) {
	switch {
	case o.inCleanup && errors.Is(err, errDown):
		result.state.Down = nil // a deletion is not an outage
		return result, errDownInCleanup
	case o.inCleanup && errors.Is(err, portforward.ErrAPIServer): // the test may have deleted Kubernetes too
		return result, problem.Next(err, finishFirst)
	}
	return result, err
}

// explainLeftKeys adds the remedy to a failure to remove the keys, if the cluster may have been deleted since it was verified.
func (o *Observation) explainLeftKeys(err error) error {
	if err == nil || !o.inCleanup || o.resultErr != nil {
		return err
	}
	return problem.Next(err, finishFirst)
}
