package node

import (
	"fmt"
	"maps"
	"strconv"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/yamlfile"
)

// transportSecurity is a TLS section of etcd's configuration file.
type transportSecurity struct {
	CA           string `json:"trusted-ca-file"`
	Cert         string `json:"cert-file"`
	Key          string `json:"key-file"`
	OutgoingCert string `json:"client-cert-file"`
	OutgoingKey  string `json:"client-key-file"`
}

// readConfigFile reads the file that etcd's --config-file specifies. With such a file, etcd ignores all other flags and variables.
func readConfigFile(path string) (settings, error) {
	var file struct {
		Name         string            `json:"name"`
		DataDir      string            `json:"data-dir"`
		WALDir       string            `json:"wal-dir"`
		PeerURLs     string            `json:"initial-advertise-peer-urls"`
		ClientURLs   string            `json:"advertise-client-urls"`
		ListenPeer   string            `json:"listen-peer-urls"`
		ListenClient string            `json:"listen-client-urls"`
		Members      string            `json:"initial-cluster"`
		ForceNew     bool              `json:"force-new-cluster"`
		Quota        int64             `json:"quota-backend-bytes"`
		Client       transportSecurity `json:"client-transport-security"`
		Peer         transportSecurity `json:"peer-transport-security"`
	}
	text, err := bounded.ReadFile(path, bounded.Text)
	if err == nil {
		err = yamlfile.Unmarshal(text, &file)
	}
	if err != nil {
		return nil, fmt.Errorf("read etcd's configuration file %s: %w", shell.Path(path), err)
	}
	s := settings{
		flagName:         file.Name,
		flagDataDir:      file.DataDir,
		flagWALDir:       file.WALDir,
		flagPeerURLs:     file.PeerURLs,
		flagClientURLs:   file.ClientURLs,
		flagListenPeer:   file.ListenPeer,
		flagListenClient: file.ListenClient,
	}
	s[flagInitialCluster] = file.Members
	if file.ForceNew {
		s[flagForceNew] = "true"
	}
	if file.Quota != 0 {
		s[flagQuota] = strconv.FormatInt(file.Quota, 10)
	}
	for prefix, section := range map[string]transportSecurity{"": file.Client, peerPrefix: file.Peer} {
		s[prefix+flagCA] = section.CA
		s[prefix+flagCert] = section.Cert
		s[prefix+flagKey] = section.Key
		s[prefix+flagOutgoingCert] = section.OutgoingCert
		s[prefix+flagOutgoingKey] = section.OutgoingKey
	}
	maps.DeleteFunc(s, func(_, value string) bool { return value == "" })
	return s, nil
}
