package apiserver

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// Facts are what a backup tells about the API server that wrote it.
type Facts struct {
	// Version is that of Kubernetes, for example "v1.36.3"; empty if nothing tells it. Without Exact it is that of the newest kubelet, and
	// the API server was not older.
	Version string
	Exact   bool
	// Image is the image of the API server without its tag; empty if unknown.
	Image        string
	ServiceRange string // empty if unknown
}

// The fields of the messages in k8s.io/api/core/v1/generated.proto and networking/v1/generated.proto that hold the facts.
const (
	spec, status                  = 2, 3
	podContainers                 = 2
	containerImage, containerArgs = 2, 4
	containerCommand              = 3
	nodeInfo, kubeletVersion      = 7, 7
	serviceCIDRs                  = 1
)

// ReadFacts reads the facts from the etcd: from the pod that kubeadm and its likes run the API server in, or else from the newest kubelet.
func ReadFacts(ctx context.Context, client clientv3.KV, prefix string) (Facts, error) {
	var f Facts
	for _, one := range []struct {
		path string
		take func(kubediff.Message)
	}{
		{"/pods/kube-system/kube-apiserver-", f.takePod},
		{"/minions/", f.takeNode},
		{"/servicecidrs/kubernetes", f.takeRange},
	} {
		answer, err := client.Get(ctx, prefix+one.path, clientv3.WithPrefix(), clientv3.WithLimit(keysPerRead))
		if err != nil {
			return f, fmt.Errorf("read %s%s: %w", prefix, one.path, err)
		}
		for _, kv := range answer.Kvs {
			if object, err := kubediff.Stored(kv.Value); err == nil { // what cannot be read tells nothing
				one.take(object)
			}
		}
	}
	return f, nil
}

func (f *Facts) takePod(pod kubediff.Message) {
	container, err := kubediff.Fields(pod.At(spec, podContainers))
	if err != nil {
		return
	}
	image := string(container.First(containerImage))
	if at := strings.LastIndex(image, ":"); at > strings.LastIndex(image, "/") {
		if version := image[at+1:]; newer(version, f.Version) {
			f.Version, f.Exact, f.Image = plain(version), true, image[:at]
		}
	}
	for _, arg := range append(container[containerCommand], container[containerArgs]...) {
		if value, found := strings.CutPrefix(string(arg), "--service-cluster-ip-range="); found {
			f.ServiceRange = value
		}
	}
}

func (f *Facts) takeNode(node kubediff.Message) {
	if version := string(node.At(status, nodeInfo, kubeletVersion)); !f.Exact && newer(version, f.Version) {
		f.Version = plain(version)
	}
}

func (f *Facts) takeRange(cidr kubediff.Message) {
	if ranges, err := kubediff.Fields(cidr.First(spec)); err == nil && len(ranges[serviceCIDRs]) > 0 {
		f.ServiceRange = string(bytes.Join(ranges[serviceCIDRs], []byte(",")))
	}
}

// newer reports whether the version is valid and above the other, which may be empty.
func newer(version, other string) bool { return semver.Compare(version, other) > 0 }

// plain cuts what a distribution appends, as in "v1.36.3+k3s1".
func plain(version string) string { return strings.TrimSuffix(version, semver.Build(version)) }

// CheckVersion refuses an API server that is too old or too new for the backup: Kubernetes goes up one minor release at a time.
func (f Facts) CheckVersion(p Program) error {
	if f.Version == "" {
		return nil
	}
	server, backup := minor(p.Version), minor(f.Version)
	switch {
	case server < backup:
		return fmt.Errorf("kube-apiserver %s is too old for this backup, which is of Kubernetes %s; give --kube-apiserver %s",
			p.Version, f.Version, f.Version)
	case f.Exact && server > backup+1:
		return fmt.Errorf("kube-apiserver %s is too new for this backup, which is of Kubernetes %s: an upgrade goes one minor release "+
			"at a time; give --kube-apiserver %s", p.Version, f.Version, f.Version)
	}
	return nil
}

func minor(version string) (n int) {
	_, _ = fmt.Sscanf(strings.TrimPrefix(semver.MajorMinor(version), "v1."), "%d", &n) // it is valid
	return n
}
