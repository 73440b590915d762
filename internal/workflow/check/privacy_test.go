package check

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

type publishingSite struct {
	harness.Site
	toNetwork bool
}

func (s publishingSite) PublishesToNetwork() bool { return s.toNetwork }

func TestOnlyThisMachineMayGetABackupWithoutTLS(t *testing.T) {
	users := spec.Spec{UserBackup: &spec.UserBackup{File: "a.db"}}
	withRunbook := users
	withRunbook.Runbook = "restore.sh"
	generated := spec.Spec{UserBackup: spec.Generated("a.db")}
	for name, c := range map[string]struct {
		spec               spec.Spec
		runtime            string
		isRemote           bool
		usesTLS, isRefused bool
	}{
		"by default":               {spec: users, runtime: "docker", isRemote: true, usesTLS: true},
		"with a runbook":           {spec: withRunbook, runtime: "process", usesTLS: true},
		"turned off":               {spec: spec.WithoutTLS(users), runtime: "docker"},
		"turned off, remote":       {spec: spec.WithoutTLS(users), runtime: "docker", isRemote: true, isRefused: true},
		"turned off, pods":         {spec: spec.WithoutTLS(users), runtime: "kube", isRefused: true},
		"generated backup, remote": {spec: generated, runtime: "docker", isRemote: true},
	} {
		s := spec.Resolved(c.spec)
		err := refuseExposure(s, c.runtime, publishingSite{toNetwork: c.isRemote})
		if s.StartOptions().TLS != c.usesTLS || errors.Is(err, spec.ErrUsage) != c.isRefused {
			t.Errorf("%s: got TLS %t and the error %v", name, s.StartOptions().TLS, err)
		}
	}
}
