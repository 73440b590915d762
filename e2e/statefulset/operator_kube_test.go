//go:build kube

package statefulset

import (
	"encoding/json"
	"fmt"
	"strings"
)

// This file changes the StatefulSet as an operator would.

// initialCluster returns the value of --initial-cluster for the first pods.
func initialCluster(size int) string {
	var members []string
	for i := range size {
		members = append(members, fmt.Sprintf("etcd-%d=https://etcd-%[1]d.etcd:2380", i))
	}
	return strings.Join(members, ",")
}

// stopAll deletes all pods, and the volumes of the given ones.
func (c cluster) stopAll(wiped ...string) {
	c.t.Helper()
	c.kubectl("scale", "statefulset/etcd", "--replicas=0")
	c.kubectl("wait", "--for=delete", "pods", "--selector=app=etcd", "--timeout", waitTimeout.String())
	for _, pod := range wiped {
		c.kubectl("delete", "persistentvolumeclaim", "data-"+pod)
	}
}

// restoreAll restores the backup on new volumes.
func (c cluster) restoreAll(token string) {
	c.t.Helper()
	c.stopAll(pods()...)
	c.patch(`
spec:
  replicas: 3
  template:
    spec:
      initContainers:
        - name: restore
          image: etcd-drill:devel
          command: [etcdutl, snapshot, restore, ` + backup + `, --data-dir=/data/etcd, "--name=$(POD)",
            --initial-cluster-token=` + token + `, "--initial-cluster=` + initialCluster(3) + `",
            "--initial-advertise-peer-urls=https://$(POD).etcd:2380"]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: data, mountPath: /data}, {name: backups, mountPath: /backups}]
`)
	c.awaitRollout()
}

// leaveFirstMemberBehind stops etcd-0, and returns a number of writes that it has certainly missed.
func (c cluster) leaveFirstMemberBehind() int64 {
	c.t.Helper()
	const missed = 20
	c.kubectl("set", "image", "pod/etcd-0", "etcd=INVALID") // the kubelet stops the container, and cannot start another
	c.await("InvalidImageName", "get", "pod/etcd-0", "--output=jsonpath={..state.waiting.reason}")
	var current struct{ Header struct{ Revision int64 } }
	c.check(json.Unmarshal([]byte(c.etcdctl("etcd-1", "get", "key", "--write-out=json")), &current))
	// Some revisions are not the writes of the workload, and the last ones may not have been acknowledged.
	c.await("", etcdctlIn("etcd-1", "get", "key", fmt.Sprint("--rev=", current.Header.Revision+5*missed))...)
	return missed
}

// forceFirstMember makes a cluster of etcd-0 alone, and then restarts that member without the flag.
func (c cluster) forceFirstMember() {
	c.t.Helper()
	c.stopAll("etcd-1", "etcd-2")
	c.kubectl("set", "env", "statefulset/etcd", "ETCD_FORCE_NEW_CLUSTER=true")
	c.kubectl("scale", "statefulset/etcd", "--replicas=1")
	c.awaitRollout()
	c.kubectl("set", "env", "statefulset/etcd", "ETCD_FORCE_NEW_CLUSTER-")
	c.awaitRollout()
}

// addMember adds the next pod as a learner, and promotes it. The other pods keep running.
func (c cluster) addMember(ordinal int) {
	c.t.Helper()
	name := fmt.Sprint("etcd-", ordinal)
	c.await("added", etcdctlIn("etcd-0", "member", "add", name, "--learner", "--peer-urls=https://"+name+".etcd:2380")...)
	const flag = `{"op": "add", "path": "/spec/template/spec/containers/0/command/-", "value": %q}` // the last of a name counts
	c.kubectl("patch", "statefulset/etcd", "--type=json", "--patch", fmt.Sprintf(`[`+flag+`, `+flag+`,
		{"op": "replace", "path": "/spec/updateStrategy", "value": {"type": "OnDelete"}},
		{"op": "replace", "path": "/spec/replicas", "value": %d}]`,
		"--initial-cluster="+initialCluster(ordinal+1), "--initial-cluster-state=existing", ordinal+1))
	for line := range strings.Lines(c.etcdctl("etcd-0", "member", "list")) {
		if id, _, _ := strings.Cut(line, ","); strings.Contains(line, name+".etcd:2380") {
			c.await("promoted", etcdctlIn("etcd-0", "member", "promote", id)...)
		}
	}
	c.kubectl("wait", "--for=condition=Ready", "pod/"+name, "--timeout", waitTimeout.String())
}
