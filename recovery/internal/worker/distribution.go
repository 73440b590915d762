package worker

import "github.com/etcd-drill/etcd-drill/internal/ledger"

// distributionMarkers maps keys that only one Kubernetes distribution writes to the value for recovery.Source.Distribution.
func distributionMarkers(members []ledger.MemberSeat) map[string]string {
	markers := map[string]string{
		"/kubernetes.io/namespaces/openshift-etcd":  "openshift", // cluster-etcd-operator, bindata/etcd/ns.yaml
		"/registry/clusterroles/system:talos-nodes": "talos",     // siderolabs/talos, controllers/k8s/internal/k8stemplates/talos.go
	}
	// kubeadm runs etcd as a static pod and names each member after its node (phases/etcd/local.go, getEtcdCommand).
	for _, m := range members {
		markers["/registry/pods/kube-system/etcd-"+m.Name] = "kubeadm"
	}
	return markers
}
