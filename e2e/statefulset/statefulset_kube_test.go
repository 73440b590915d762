//go:build kube

package statefulset

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
)

func TestRestoreExample(t *testing.T) {
	c := startCluster(t)
	c.observe()
	c.etcdctl("etcd-0", "put", "key", "in the backup")
	c.etcdctl("etcd-0", "snapshot", "save", backup)
	c.etcdctl("etcd-0", "put", "key", "after the backup")

	refusal := restore.ErrQuorumUnknown.Error() // the pod that creates the plan has no client certificate
	if output, err := c.run(example+"/restore.sh", backup, "--yes"); err == nil || !strings.Contains(output, refusal) {
		t.Fatalf("without --force, the script did not refuse to restore a healthy cluster:\n%s", output)
	}
	c.expectValue("after the backup", pods()...)

	output, err := c.run(example+"/restore.sh", backup, "--force", "--yes")
	c.check(err)
	t.Log(output)
	c.expectValue("in the backup", pods()...)
	c.expectObserverExit("0")
	if names := c.kubectl("get", "pods", "--selector=app=etcd", "--output=jsonpath={..initContainers[*].name}"); names != "" {
		t.Errorf("the pods still have init containers: %s", names)
	}
	c.etcdctl("etcd-0", "put", "key", "after the restore")

	t.Log("A rollback brings the init container back, and the backup is gone")
	c.kubectl("rollout", "undo", "statefulset/etcd")
	c.awaitRollout()
	c.patch(`{"spec": {"template": {"spec": {"volumes": [{"name": "backups", "persistentVolumeClaim": null, "emptyDir": {}}]}}}}`)
	c.awaitRollout()
	c.expectValue("after the restore", pods()...)

	t.Log("A volume is replaced while the init container and the backup are present")
	c.kubectl("rollout", "undo", "statefulset/etcd")
	c.awaitRollout()
	c.replaceVolume("etcd-2")
	c.await(restore.ErrMemberLost.Error(), "logs", "etcd-2", "--container=restore")

	t.Log("Without the init container, the member starts empty and the cluster rejects it")
	c.patch(`{"spec": {"template": {"spec": {"initContainers": null}}}}`)
	c.kubectl("delete", "pod", "etcd-2")
	c.await("cluster ID mismatch", "logs", "etcd-2", "--container=etcd", "--tail=50")
	c.expectValue("after the restore", "etcd-0", "etcd-1")
}

func TestObserveFailsSeparateClusters(t *testing.T) {
	c := startCluster(t)
	c.observe()
	c.etcdctl("etcd-0", "snapshot", "save", backup)
	c.stopAll()

	// Each pod restores itself as a single-member cluster, into a new volume at the path of the old one.
	c.patch(`
spec:
  replicas: 3
  template:
    spec:
      volumes: [{name: restored, emptyDir: {}}]
      containers: [{name: etcd, volumeMounts: [{name: restored, mountPath: /data}]}]
      initContainers:
        - name: restore
          image: etcd-drill:devel
          command: [etcdutl, snapshot, restore, ` + backup + `, --data-dir=/data/etcd, "--name=$(POD)",
            "--initial-cluster=$(POD)=https://$(POD).etcd:2380", "--initial-advertise-peer-urls=https://$(POD).etcd:2380"]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: restored, mountPath: /data}, {name: backups, mountPath: /backups}]
`)
	c.await("3", "get", "statefulset/etcd", "--output=jsonpath={.status.readyReplicas}")
	c.expectObserverExit("1")
}

// observe starts the Job in deploy/observe.yaml and waits until its workload is running.
func (c cluster) observe() {
	c.t.Helper()
	c.kubectl("apply", "--filename", "../../deploy/observe.yaml")
	c.await("\nready", "logs", "job/etcd-drill-observe")
}

func (c cluster) expectObserverExit(want string) {
	c.t.Helper()
	get := []string{"get", "pods", "--selector=job-name=etcd-drill-observe"}
	c.await("exitCode", append(get, "--output=jsonpath={..containerStatuses[0].state}")...)
	c.t.Log(c.kubectl("logs", "job/etcd-drill-observe"))
	if got := c.kubectl(append(get, "--output=jsonpath={..state.terminated.exitCode}")...); got != want {
		c.t.Errorf("observe exited with status %s, want %s", got, want)
	}
}

func (c cluster) expectValue(want string, pods ...string) {
	c.t.Helper()
	for _, pod := range pods {
		if got := c.etcdctl(pod, "get", "key", "--print-value-only"); got != want {
			c.t.Fatalf("%s has the value %q, want %q", pod, got, want)
		}
	}
}
