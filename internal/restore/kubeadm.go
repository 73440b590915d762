package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

const (
	// startTimeout limits the wait for the local member to respond, and for a majority that is running to elect a leader.
	startTimeout = 3 * time.Minute
	// joinTimeout is how long to wait for further members. Nodes that are restored in parallel usually finish within this time.
	joinTimeout = 10 * time.Second
)

// startRestored starts the static pods on the restored data. If there is quorum, it also verifies the cluster and waits for the pods.
func (op *operation) startRestored(ctx context.Context, j job, backupFile string) error {
	pods := op.Local.Pods
	op.linef("Starting etcd")
	var cluster survey
	err := pods.StartEtcd(ctx)
	if err == nil {
		cluster, err = op.awaitCluster(ctx, j)
	}
	if err == nil {
		op.linef("Starting the other static pods")
		err = pods.Start(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w\nThe restored data is in place. Run the command again to continue", errors.Join(err, pods.PutBack()))
	}
	err = op.verify(ctx, j, backupFile, cluster)
	if serving, _ := cluster.serving(j); len(serving) == 0 {
		op.linef("%s", node.BackOffAdvice)
		return errors.Join(err, op.dir.Finish())
	}
	op.linef("Waiting for the static pods to become ready")
	err = errors.Join(err, pods.WaitReady(ctx))
	if ctx.Err() != nil {
		return err // the job stays pending, so that the next run verifies and waits again
	}
	if err == nil {
		op.linef("The control plane on this node is ready. When all nodes are done, restart the kubelets on the worker nodes and any " +
			"controllers that run as pods, so that they discard their caches.")
	}
	return errors.Join(err, op.dir.Finish())
}

// verify compares the members that serve clients with the backup, or says what the cluster is waiting for. It cannot wait for all members,
// because Kubernetes compacts the history every five minutes.
func (op *operation) verify(ctx context.Context, j job, backupFile string, cluster survey) error {
	serving, absent := cluster.serving(j)
	if len(serving) == 0 {
		absent = slices.DeleteFunc(absent, func(m Member) bool { _, running := cluster.at(m.PeerURLs); return running })
		op.linef("etcd is running and waiting for quorum. Restore at least %d more of these members: %s.",
			j.members.quorum()-len(cluster.members), strings.Join(absent.names(), ", "))
		return nil
	}
	if err := op.disarmInherited(ctx, j, serving[0]); err != nil {
		op.linef("Warning: could not clear the backup's alarms: %v. Run `etcdctl alarm list`.", err)
	}
	op.linef("Verifying the cluster against the backup")
	target := fetch.Living{Endpoints: serving, TLS: op.Credentials.Client, Login: op.Credentials.loginFor(serving...)}
	for _, m := range absent {
		target.Omit = append(target.Omit, m.id(j.plan))
	}
	err := op.Verify(ctx, spec.UserBackup{File: backupFile, MaxBytes: op.MaxBytes, Restored: &target})
	if err != nil && ctx.Err() == nil {
		op.linef("The restore is complete on this node, but the verification did not pass.")
	}
	if len(absent) > 0 {
		op.linef("The cluster has quorum. These members have not joined it yet and were not verified: %s.", list(absent.names()))
	}
	return err
}

// disarmInherited clears the alarms that came with the backup, which belong to members that no longer exist but still block writes. If the
// cause remains, etcd raises a new alarm.
func (op *operation) disarmInherited(ctx context.Context, j job, clientURL string) error {
	if j.Meta[metaAlarms] == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	access := op.Credentials.access(clientURL, j.clusterID())
	access.Login = op.Credentials.loginFor(clientURL)
	client, err := harness.DialContext(ctx, clientURL, access)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // all requests have been answered
	response, err := client.AlarmList(ctx)
	if err != nil {
		return err
	}
	for _, alarm := range response.Alarms {
		if slices.Contains(strings.Fields(j.Meta[metaAlarms]), identity.MemberID(alarm.MemberID).String()) {
			op.linef("Clearing the backup's %s alarm", alarm.Alarm)
			if _, err := client.AlarmDisarm(ctx, (*clientv3.AlarmMember)(alarm)); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitCluster returns the running members of the restored cluster, once the local member serves clients or it is clear that too few
// members are running for that.
func (op *operation) awaitCluster(ctx context.Context, j job) (cluster survey, err error) {
	self := j.members[j.members.index(j.Meta[metaName])]
	surveyor := surveyor{Credentials: op.Credentials}
	surveyor.add(j.members.peerURLs(), nil)
	var giveUp time.Time // when to stop waiting for other members
	condition := await.Condition{Name: "the restored cluster", Interval: 500 * time.Millisecond, Timeout: startTimeout}
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		cluster = surveyor.runOnly(ctx, j.clusterID())
		own, found := cluster.at(self.PeerURLs)
		if !found {
			return fmt.Errorf("%s is not responding as a member of cluster %s; check `crictl logs`", self.peerURLList(), j.clusterID())
		}
		if giveUp.IsZero() {
			giveUp = time.Now().Add(joinTimeout)
		}
		serving, _ := cluster.serving(j)
		switch {
		case len(cluster.members) >= j.members.quorum() && !own.quorum:
			return fmt.Errorf("%s is not serving clients, although enough members are running for quorum: %s. Check `crictl logs`",
				self.Name, namesOf(cluster.members))
		case (!own.quorum || len(serving) < len(cluster.members)) && time.Now().Before(giveUp):
			return errors.New("other members may still be starting")
		}
		return nil
	})
	return cluster, err
}

// serving returns the client URLs of the members that have quorum, and the job's other members.
func (s survey) serving(j job) (clientURLs []string, absent Members) {
	for _, m := range j.members {
		if running, found := s.at(m.PeerURLs); found && running.quorum {
			clientURLs = append(clientURLs, running.clientURL)
		} else {
			absent = append(absent, m)
		}
	}
	return clientURLs, absent
}
