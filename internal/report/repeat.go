package report

import "cmp"

// Test describes what the user asked a run to test, whatever the run then found. A run repeats an earlier one only if both have the same
// Kind, and either the same Name and Part or, without a name, the same Test and Labels. The values are compared across releases, so their
// spelling must not change.
type Test struct {
	// Name is the user's name for the test. Part tells the disasters or scenarios with that name apart.
	Name string `json:"name,omitempty"`
	Part string `json:"part,omitempty"`
	// Scenario is the absolute path of the scenario file, the name of a built-in one, or else the digest of the steps.
	Scenario string `json:"scenario,omitempty"`
	Disaster string `json:"disaster,omitempty"`
	Fault    string `json:"fault,omitempty"`
	Recovery string `json:"recovery,omitempty"`
	Members  string `json:"members,omitempty"`
	// Etcd lists the builds as the user has named them. It is empty for the default build.
	Etcd string `json:"etcd,omitempty"`
	// Options lists the features of the cluster and the additional checks, such as "auth" and "kubernetes".
	Options string `json:"options,omitempty"`
	Targets string `json:"targets,omitempty"`
	// Source is the absolute path or the URLs of the user's backup, or SourcePipe. For a backup job, it is the backup directory.
	Source string `json:"source,omitempty"`
	// Cluster has the URLs of a running cluster that was observed, backed up or compared with the backup.
	Cluster string `json:"cluster,omitempty"`
	// Scripts has the paths of the user's scripts, without their arguments, which may be secret.
	Scripts string `json:"scripts,omitempty"`
	// Arguments is a short digest of the scripts' arguments, or MaskedArguments. It is empty if they have none, or the test has a name.
	Arguments string `json:"arguments,omitempty"`
	// Partial is set if the command line was rejected, so that at most Name and Source are known.
	Partial bool `json:"partial,omitempty"`
}

// SourcePipe is the Source of a backup that was read from a pipe, which does not say where the backup came from.
const SourcePipe = "-"

// MaskedArguments replaces the digest of arguments that look secret, because a digest could confirm a guess. Such a run repeats no other.
const MaskedArguments = "masked"

// Named returns the test under the user's name, or unchanged if the name is empty.
func (t Test) Named(name string) Test {
	if name == "" {
		return t
	}
	t.Name = name
	t.Arguments = ""
	t.Part = cmp.Or(t.Disaster, t.Scenario)
	if t.Part == "" && t.Fault != "" { // even without flags, rehearse tests two disasters
		t.Part = t.Fault + "; " + t.Recovery
	}
	return t
}
