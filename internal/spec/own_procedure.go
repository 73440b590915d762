package spec

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// OwnProcedure returns the numbered steps with which a distribution restores the snapshot at the given path. It does not open the file.
// The distribution is "k3s", "rke2", "openshift", "talos" or "kops"; for any other, the result is empty.
func OwnProcedure(distribution, backup string) string {
	source := recovery.Source{Path: backup, Kind: recovery.SavedSnapshot, Distribution: distribution}
	if distribution == "rke2" {
		source.Distribution = "k3s" // its steps list the differences
	}
	if !distributionOf(source).OwnRestore && distribution != "kops" { // kOps is recognized on a host, but not in a backup
		return ""
	}
	p := procedure{Backup: backup, source: source, token: identity.FreshToken()}
	var paragraphs []string
	for _, step := range loadSteps(source.Distribution, p.placeholders()) {
		if !step.scriptOnly {
			title := fmt.Sprintf("%d. %s", len(paragraphs)+1, step.Title)
			paragraphs = append(paragraphs, strings.Join(append([]string{title}, indent("     ", step.Commands)...), "\n"))
		}
	}
	return strings.Join(paragraphs, "\n\n")
}
