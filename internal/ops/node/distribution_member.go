package node

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Member returns the etcd member that k3s or RKE2 runs. It has no commands, because the distribution controls it. The result is false for
// other distributions, and for a k3s without embedded etcd.
func (e *DistributionError) Member() (Member, bool) {
	if e.Distribution != "k3s" && e.Distribution != "rke2" {
		return Member{}, false
	}
	home := "/var/lib/rancher/" + e.Distribution
	server := filepath.Join("/", e.root, home, "server")
	dir := filepath.Join(server, "db", "etcd")
	startup, err := startupFromFile(filepath.Join(dir, "config"))
	values := settings{}
	if err == nil {
		values = startup.values
		for _, flag := range pathFlags() {
			if within(values[flag], home) {
				values[flag] = filepath.Join("/", e.root, values[flag])
			}
		}
	}
	if name, _ := bounded.ReadFile(filepath.Join(dir, "name"), bounded.Text); values[flagName] == "" { // it may have been lost with the data
		values[flagName] = strings.TrimSpace(string(name))
	}
	_, sqliteErr := os.Stat(filepath.Join(server, "db", "state.db"))
	if startup == nil && !hasMemberData(dir) && (values[flagName] == "" || sqliteErr == nil) { // a name alone does not rule out SQLite
		return Member{}, false
	}
	values[flagDataDir] = dir
	m := values.member()
	m.Startup = startup
	m.distribution = e.Distribution
	m.host = host{root: filepath.Join("/", e.root)}
	tlsDir := filepath.Join(server, "tls", "etcd")
	if client, ok := certificatesIn(tlsDir, "server-ca", "client"); ok {
		m.Client = client
	}
	if peer, ok := certificatesIn(tlsDir, "peer-ca", "peer-server-client"); ok && m.Peer == (Certificates{}) {
		m.Peer = peer
	}
	return m, true
}

// certificatesIn returns the files with the given base names, and whether the certificate exists.
func certificatesIn(dir, ca, name string) (Certificates, bool) {
	c := Certificates{CA: filepath.Join(dir, ca+".crt"), Cert: filepath.Join(dir, name+".crt"), Key: filepath.Join(dir, name+".key")}
	_, err := os.Stat(c.Cert)
	return c, err == nil
}
