package recovery

import (
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/k8s/objectcount"
)

type (
	// Kubernetes counts the Kubernetes objects in a backup.
	Kubernetes = objectcount.Kubernetes
	// KubernetesCluster counts the objects that one API server stores under its --etcd-prefix.
	KubernetesCluster = objectcount.KubernetesCluster
	// Resource counts the objects of one kind.
	Resource = objectcount.Resource
)

// DefaultPrefixes returns the default --etcd-prefix values of the Kubernetes and OpenShift API servers.
func DefaultPrefixes() []string { return []string{"/registry", "/kubernetes.io", "/openshift.io"} }

// ResourceOf returns the Kubernetes resource name for an etcd key whose prefix has been removed. Some resources are stored under a
// different name, such as "minions" for nodes (see pkg/registry/core/rest/storage_core.go and
// pkg/kubeapiserver/default_storage_factory_builder.go in Kubernetes).
func ResourceOf(key string) string {
	parts := strings.Split(key, "/")
	switch {
	case parts[0] == "services" && len(parts) > 1 && parts[1] == "endpoints":
		return "endpoints"
	case strings.Contains(parts[0], ".") && len(parts) > 2: // GROUP/RESOURCE/...
		return parts[1] + "." + parts[0]
	case parts[0] == "minions":
		return "nodes"
	case parts[0] == "controllers":
		return "replicationcontrollers"
	case parts[0] == "ingress":
		return "ingresses"
	}
	return parts[0]
}
