// Package profile defines the optional features of etcd with which the built-in suite and the hunt run, and selects the flags that turn
// them on in a given build.
package profile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// The profiles.
const (
	Default     = "default"
	Kubeadm     = "kubeadm"
	JWT         = "jwt"
	HashChecks  = "hash-checks"
	Maintenance = "maintenance"
)

// KeyFile stands for the path of the run's RSA key in a flag.
const KeyFile = "KEY"

// feature is one setting of etcd.
type feature struct {
	// gate is the name of a feature gate, which etcd has from 3.6 on. If it is empty, the feature is an ordinary flag.
	gate string
	// flag is the flag as NAME=VALUE. In etcd 3.5, its name may have the prefix "experimental-".
	flag string
	// since is the first version in which the feature works, if earlier versions have its flag too.
	since string
	// after is the gate of an earlier feature, without which etcd does not start with this one.
	after string
}

// definition is a row of the table.
type definition struct {
	name     string
	features []feature
}

// table defines the profiles. The names of the gates are in server/features, and the flags in server/embed/config.go.
func table() []definition {
	const checksClusterID = etcdversion.FirstToCheckClusterID
	return []definition{
		{Default, nil},
		{Kubeadm, []feature{ // k3s sets both too
			{gate: "InitialCorruptCheck", flag: "initial-corrupt-check=true", since: checksClusterID},
			{flag: "watch-progress-notify-interval=5s"},
		}},
		{JWT, []feature{ // as in Bitnami's Helm chart, but a token outlasts the run
			{flag: "auth-token=jwt,priv-key=" + KeyFile + ",sign-method=RS256,ttl=24h"},
		}},
		{HashChecks, []feature{
			{gate: "CompactHashCheck", flag: "compact-hash-check-enabled=true", since: checksClusterID},
			{flag: "compact-hash-check-time=1s", since: checksClusterID},
			{flag: "corrupt-check-time=5s", since: checksClusterID}, // with etcd's assertions, each check copies the whole database
		}},
		{Maintenance, []feature{
			{gate: "LeaseCheckpoint", flag: "enable-lease-checkpoint=true"},
			{gate: "LeaseCheckpointPersist", flag: "enable-lease-checkpoint-persist=true", after: "LeaseCheckpoint"},
			{gate: "StopGRPCServiceOnDefrag", flag: "stop-grpc-service-on-defrag=true"},
			{flag: "bootstrap-defrag-threshold-megabytes=1"},
		}},
	}
}

// Names returns the names of the profiles.
func Names() (names []string) {
	for _, d := range table() {
		names = append(names, d.name)
	}
	return names
}

// Check returns an error unless a profile has the name.
func Check(name string) error {
	if !slices.Contains(Names(), name) {
		return fmt.Errorf("invalid profile %q: must be one of %s", name, strings.Join(Names(), ", "))
	}
	return nil
}

func featuresOf(name string) []feature {
	for _, d := range table() {
		if d.name == name {
			return d.features
		}
	}
	return nil
}
