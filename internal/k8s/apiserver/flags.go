package apiserver

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/pki"
)

// closedEgress lets the server reach its etcd and nothing else. The socket does not exist. Its path is relative, because
// YAML cannot hold every directory name.
const closedEgress = `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
  - name: cluster
    connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: closed.sock}}}
  - name: controlplane
    connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: closed.sock}}}
  - name: etcd
    connection: {proxyProtocol: Direct}
`

// user is the only client of the server.
const user = "etcd-drill"

// policy is an ABAC policy: rights do not come from the objects in etcd.
func policy(writable bool) string {
	const line = `{"apiVersion": "abac.authorization.kubernetes.io/v1beta1", "kind": "Policy",` +
		` "spec": {"user": %q, %s, "readonly": %t}}` + "\n"
	return fmt.Sprintf(line, user, `"namespace": "*", "resource": "*", "apiGroup": "*"`, !writable) +
		fmt.Sprintf(line, user, `"nonResourcePath": "*"`, true)
}

// writeFiles makes the folder of the server and the client that it accepts, and returns its flags.
func (s *Server) writeFiles(cfg Config, dir, address string) ([]string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	authority, err := pki.NewAuthority("etcd-drill kube-apiserver")
	if err != nil {
		return nil, err
	}
	pair, err := authority.Member("kube-apiserver", host)
	if err != nil {
		return nil, err
	}
	accounts, err := authority.Client("service accounts")
	if err != nil {
		return nil, err
	}
	token := rand.Text()
	contents := map[string][]byte{
		"server.pem": pair.Certificate, "server-key.pem": pair.Key, "accounts-key.pem": accounts.Key, "accounts.pem": accounts.Certificate,
		"tokens.csv": []byte(token + "," + user + "," + user + "\n"), "policy.jsonl": []byte(policy(cfg.Writable)),
		"egress.yaml": []byte(closedEgress),
	}
	args := append(flagsOf(cfg), "--bind-address="+host, "--secure-port="+port)
	if len(cfg.Etcd.Authority) > 0 {
		contents["etcd-ca.pem"], contents["etcd.pem"], contents["etcd-key.pem"] = cfg.Etcd.Authority, cfg.Etcd.Certificate, cfg.Etcd.Key
		args = append(args, "--etcd-cafile=etcd-ca.pem", "--etcd-certfile=etcd.pem", "--etcd-keyfile=etcd-key.pem")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	for name, content := range contents {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return nil, err
		}
	}
	s.Client, err = newClient("https://"+address, token, authority.Certificate())
	return args, err
}

// flagsOf returns the flags of a server that do not depend on its address.
func flagsOf(cfg Config) []string {
	flags := []string{
		"--etcd-servers=" + strings.Join(cfg.Etcd.URLs, ","), "--etcd-prefix=" + cmp.Or(cfg.Etcd.Prefix, DefaultPrefix),
		"--egress-selector-config-file=egress.yaml",
		"--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook",
		"--runtime-config=/v1/componentstatuses=false", // the server would call the controller manager and the scheduler of this machine
		"--advertise-address=192.0.2.1",                // of no machine (RFC 5737), and published nowhere
		"--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=" + cmp.Or(cfg.ServiceRange, defaultServiceRange),
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-signing-key-file=accounts-key.pem", "--service-account-key-file=accounts.pem",
		"--tls-cert-file=server.pem", "--tls-private-key-file=server-key.pem", "--cert-dir=.",
		"--token-auth-file=tokens.csv", "--authorization-mode=ABAC", "--authorization-policy-file=policy.jsonl",
		"--profiling=false", "--etcd-compaction-interval=0", // the history is compared
	}
	if cfg.Encryption != "" {
		flags = append(flags, "--encryption-provider-config="+cfg.Encryption)
	}
	return flags
}

// DefaultPrefix is where an API server keeps its keys unless --etcd-prefix names another place.
const DefaultPrefix = "/registry"

// defaultServiceRange is that of kubeadm.
const defaultServiceRange = "10.96.0.0/12"
