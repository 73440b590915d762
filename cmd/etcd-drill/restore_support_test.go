package main

import (
	"errors"
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

func TestRestoreMergesCertificateFlagsWithTheMembers(t *testing.T) {
	t.Parallel()
	newFiles := func() node.Certificates {
		env := certificateEnv(t)
		return node.Certificates{CA: env["ETCDCTL_CACERT"], Cert: env["ETCDCTL_CERT"], Key: env["ETCDCTL_KEY"]}
	}
	own, given, env := newFiles(), newFiles(), certificateEnv(t)
	caFlag := []string{"--cacert", given.CA}
	pairFlags := []string{"--cert", given.Cert, "--key", given.Key}
	missing := node.Certificates{CA: "gone.pem", Cert: "gone.pem", Key: "gone.pem"}
	for name, c := range map[string]struct {
		args         []string
		env          map[string]string
		member, want node.Certificates
	}{
		"no flags":          {env: env, member: own, want: own},
		"only --cacert":     {args: caFlag, member: own, want: node.Certificates{CA: given.CA, Cert: own.Cert, Key: own.Key}},
		"only the key pair": {args: pairFlags, member: own, want: node.Certificates{CA: own.CA, Cert: given.Cert, Key: given.Key}},
		"with variables":    {args: caFlag, env: env, member: own, want: node.Certificates{CA: given.CA, Cert: own.Cert, Key: own.Key}},
		"missing files":     {args: caFlag, member: missing, want: node.Certificates{CA: given.CA}},
		"only variables":    {args: pairFlags, env: env, want: node.Certificates{CA: env["ETCDCTL_CACERT"], Cert: given.Cert, Key: given.Key}},
	} {
		command := restoreCommand{connection: *parseConnection(t, c.env, c.args...)}
		creds, err := command.credentials(node.Member{Client: c.member})
		want, wantErr := c.want.Config()
		if err := errors.Join(err, wantErr); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !creds.Client.RootCAs.Equal(want.RootCAs) || !reflect.DeepEqual(creds.Client.Certificates, want.Certificates) {
			t.Errorf("%s: the client does not use %+v", name, c.want)
		}
	}
}
