package spec

import (
	"embed"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// distribution describes how to restore the etcd of a Kubernetes distribution, or a standalone etcd.
type distribution struct {
	// Name is the value of --for and of recovery.Source.Distribution.
	Name string
	// Ctl is the start of an etcdctl command.
	Ctl string
	// OwnRestore is set if the distribution's own tool restores the backup, rather than etcdutl on every member.
	OwnRestore bool
	// WithoutSnapshot is the advice for a user who has only a database copy. It is empty unless the restore tool rejects database copies.
	WithoutSnapshot string
}

// distributions lists the supported distributions. Their steps are based on these sources:
//
//   - kubeadm: GetEtcdPodSpec in cmd/kubeadm/app/phases/etcd/local.go.
//   - k3s: docs/cli/etcd-snapshot.md; setupDataDirAndChdir in pkg/server/server.go, which is why the backup's path must be absolute; and
//     ETCD.Restore in pkg/etcd/etcd.go, which moves the old data away before it verifies the checksum.
//   - OpenShift: bindata/etcd/cluster-restore.sh and disable-etcd.sh in cluster-etcd-operator, and the procedure "Restoring to a previous
//     cluster state".
//   - Talos: the disaster recovery guide, and siderolabs/talos#13655 for the ETCD partition.
func distributions() []distribution {
	const kubeadmPKI = "/etc/kubernetes/pki/etcd/"
	const k3sPKI = "/var/lib/rancher/k3s/server/tls/etcd/"
	return []distribution{
		plainDistribution(),
		{
			Name: "kubeadm",
			Ctl:  "etcdctl --cacert " + kubeadmPKI + "ca.crt --cert " + kubeadmPKI + "server.crt --key " + kubeadmPKI + "server.key",
		},
		{
			Name:       "k3s",
			Ctl:        "etcdctl --cacert " + k3sPKI + "server-ca.crt --cert " + k3sPKI + "client.crt --key " + k3sPKI + "client.key",
			OwnRestore: true,
			WithoutSnapshot: "Use a snapshot from k3s etcd-snapshot. If the data directory is still in place on a server, run " +
				"`k3s server --cluster-reset` there without a restore path",
		},
		{
			Name:       "openshift",
			Ctl:        "oc exec -n openshift-etcd -c etcdctl POD -- etcdctl",
			OwnRestore: true,
			WithoutSnapshot: "Use a backup from cluster-backup.sh. If the data directory is still in place on a control-plane host, follow " +
				"\"Quorum restoration\" in the OpenShift documentation",
		},
		{Name: "talos", Ctl: "talosctl -n IP etcd", OwnRestore: true},
	}
}

// Distributions returns the values of --for.
func Distributions() (names []string) {
	for _, d := range distributions() {
		names = append(names, d.Name)
	}
	return names
}

// distributionOf returns the distribution that a backup comes from, or the plain distribution if it is unknown.
func distributionOf(source recovery.Source) distribution {
	for _, d := range distributions() {
		if d.Name == source.Distribution {
			return d
		}
	}
	return plainDistribution()
}

// plainDistribution returns the distribution for an etcd that is not managed by a Kubernetes distribution.
func plainDistribution() distribution {
	return distribution{Name: "plain", Ctl: "etcdctl"}
}

// step is one step of a runbook.
type step struct {
	// Command contains the title, and self-contained commands for tools that read the steps as JSON.
	Command
	// script is the bash code that performs the step on one host. A step without any is left to the user.
	script []string
	// scriptOnly marks a step that has no meaning outside the script.
	scriptOnly bool
}

//go:embed distributions
var templates embed.FS

// templateLines returns the lines of an embedded file.
func templateLines(name string) []string {
	text, err := templates.ReadFile("distributions/" + name)
	if err != nil {
		panic(err) // the names are constants
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// loadSteps reads the steps in the template NAME.txt and fills in the placeholders in braces. Empty lines separate the steps. A line is
// part of the title unless it has one of these prefixes:
//
//	"$ "  a command
//	"| "  a line of the script
//	"~ "  the title of a script-only step
//	"@"   the name of a template to include
//
// A placeholder with several lines becomes several commands, or several script lines with the same indentation.
func loadSteps(name string, placeholders *strings.Replacer) []step {
	var steps []step
	var current step
	for _, line := range append(templateLines(name+".txt"), "") {
		text := placeholders.Replace(line)
		switch {
		case line == "" && current.Title != "":
			steps = append(steps, current)
			current = step{}
		case strings.HasPrefix(line, "@"):
			steps = append(steps, loadSteps(line[1:], placeholders)...)
		case strings.HasPrefix(line, "$ "):
			current.Commands = append(current.Commands, strings.Split(text[2:], "\n")...)
		case strings.HasPrefix(line, "| "):
			code := strings.TrimLeft(text[2:], " ")
			indentation := strings.TrimSuffix(text[2:], code)
			current.script = append(current.script, indent(indentation, strings.Split(code, "\n"))...)
		case strings.HasPrefix(line, "~ "):
			current.scriptOnly = true
			current.Title = text[2:]
		default:
			current.Title = strings.TrimSpace(current.Title + " " + text)
		}
	}
	return steps
}

func indent(prefix string, lines []string) []string {
	indented := make([]string, len(lines))
	for i, line := range lines {
		indented[i] = prefix + line
	}
	return indented
}
