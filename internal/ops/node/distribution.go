package node

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// DistributionError reports that etcd belongs to a Kubernetes distribution that has its own restore procedure.
type DistributionError struct {
	// Distribution is "k3s", "rke2", "openshift", "talos" or "kops". spec.OwnProcedure returns its procedure.
	Distribution string
	// Title is the distribution's name as it is written in text.
	Title string
	// Evidence is the path by which the distribution was recognized.
	Evidence string

	root string // the directory under which Evidence was found
}

func (e *DistributionError) Error() string {
	return "etcd on this host is managed by " + e.Title + " (found " + e.Evidence + ")"
}

// distribution lists the paths that exist only on a distribution's control-plane nodes. At least one of them survives the loss of
// etcd's data.
type distribution struct {
	name  string
	title string
	paths []string
}

func distributions() []distribution {
	return []distribution{
		{"rke2", "RKE2", []string{"/var/lib/rancher/rke2/server", "/var/lib/rancher/rke2/agent/pod-manifests", "/etc/rancher/rke2/rke2.yaml"}},
		{"k3s", "k3s", []string{"/var/lib/rancher/k3s/server", "/etc/rancher/k3s/k3s.yaml"}},
		{"openshift", "OpenShift", []string{
			"/etc/kubernetes/manifests/etcd-pod.yaml", "/etc/kubernetes/static-pod-resources", "/usr/local/bin/cluster-restore.sh",
		}},
		{"talos", "Talos", []string{"/system/secrets/etcd"}},
		{"kops", "kOps", []string{"/etc/kubernetes/pki/etcd-manager-main"}},
	}
}

// detectDistribution returns a *DistributionError if a distribution is installed under root.
func detectDistribution(root string) error {
	for _, d := range distributions() {
		for _, path := range d.paths {
			if _, err := os.Lstat(filepath.Join(root, path)); err == nil {
				return &DistributionError{Distribution: d.name, Title: d.title, Evidence: path, root: root}
			}
		}
	}
	for _, pattern := range []string{"etcd-main*.manifest", "etcd.manifest"} { // newer releases append the node's name
		for _, path := range glob.In(filepath.Join(root, DefaultManifestDir), pattern) {
			if text, _ := bounded.ReadFile(path, bounded.Text); strings.Contains(string(text), "etcd-manager") {
				return &DistributionError{Distribution: "kops", Title: "kOps", Evidence: filepath.Join(DefaultManifestDir, filepath.Base(path))}
			}
		}
	}
	release, _ := bounded.ReadFile(filepath.Join(root, "etc/os-release"), bounded.Text) // not every system has one
	for line := range strings.Lines(string(release)) {
		if id, ok := strings.CutPrefix(line, "ID="); ok && strings.Trim(id, "\"'\r\n") == "talos" {
			return &DistributionError{Distribution: "talos", Title: "Talos", Evidence: "/etc/os-release"}
		}
	}
	return nil
}

// checkOwnership returns a *DistributionError if one of the paths is inside a distribution's directories, wherever those are mounted.
func checkOwnership(paths ...string) error {
	for _, d := range distributions() {
		for _, owned := range d.paths {
			for _, path := range paths {
				if root, _, found := strings.Cut(path+"/", owned+"/"); found {
					return &DistributionError{Distribution: d.name, Title: d.title, Evidence: owned, root: root}
				}
			}
		}
	}
	return nil
}
