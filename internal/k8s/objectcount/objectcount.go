// Package objectcount has the types that count the Kubernetes objects in a backup. It imports nothing, so that reports can contain them.
package objectcount

// Kubernetes counts the Kubernetes objects in a backup. It contains no object names.
type Kubernetes struct {
	Objects   int64      `json:"objects"`
	Resources []Resource `json:"resources"` // sorted by name
	// Prefix is the API server's --etcd-prefix if the backup holds a single cluster. It is empty if the prefix is unknown.
	Prefix string `json:"prefix,omitempty"`
	// Clusters lists the Kubernetes clusters that share this etcd, sorted by prefix. It is empty if there is only one.
	Clusters []KubernetesCluster `json:"clusters,omitempty"`
}

// KubernetesCluster counts the objects that one API server stores under its --etcd-prefix.
type KubernetesCluster struct {
	Prefix  string `json:"prefix"`
	Objects int64  `json:"objects"`
}

// Resource counts the objects of one kind.
type Resource struct {
	// Name is the resource name, including the API group if the key contains one: "pods", "apiservices.apiregistration.k8s.io".
	Name    string `json:"name"`
	Objects int64  `json:"objects"`
	// Encrypted counts the objects that are encrypted at rest. They can be restored, but not read, without the encryption key. Providers
	// lists the encryption providers: "aescbc", "aesgcm", "secretbox", "kms" or "unknown".
	Encrypted int64    `json:"encrypted,omitempty"`
	Providers []string `json:"providers,omitempty"`
}

// Encrypted returns the total number of objects that are encrypted at rest. It returns 0 if k is nil.
func (k *Kubernetes) Encrypted() (n int64) {
	if k != nil {
		for _, r := range k.Resources {
			n += r.Encrypted
		}
	}
	return n
}
