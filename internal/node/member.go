// Package node finds the etcd member that runs on this host. On a kubeadm node, it also stops and starts the control plane's static pods.
package node

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

var (
	// ErrNoMember is returned if neither a manifest, nor flags, nor variables describe the member.
	ErrNoMember = errors.New("cannot find the local etcd member")
	// ErrContradiction is returned if a flag differs from the static pod manifest.
	ErrContradiction = errors.New("a flag contradicts etcd's static pod manifest")
	// ErrBadManifest is returned for a manifest from which the member's settings cannot be determined.
	ErrBadManifest = errors.New("unusable static pod manifest")
	// ErrAmbiguous is returned if several manifests define the same pod differently.
	ErrAmbiguous = errors.New("found conflicting static pod manifests")
)

// Member describes the etcd member on this host. All paths are absolute host paths, even if etcd runs in a container. A setting that is
// not configured is empty; etcd's defaults apply only to a manifest.
type Member struct {
	Name string
	// PeerURLs and ClientURLs are the advertised URLs.
	PeerURLs   []string
	ClientURLs []string
	DataDir    string
	// WALDir is empty if the WAL is in the data directory.
	WALDir string
	// DefaultWALSpecified is set if the default location was specified explicitly as the WAL directory. WALDir is then empty.
	DefaultWALSpecified bool
	// Client contains the files for connecting to the cluster's client URLs, and Peer those for its peer URLs.
	Client Certificates
	Peer   Certificates
	// Manifest is the file from which the settings were read. It is empty if they come from flags and variables.
	Manifest string
	// Image is the container image in the manifest.
	Image string
	// Pods controls the static pods. It is nil if the user stops and starts etcd. If it is nil but Manifest is set, the user has moved
	// the manifest out of ManifestDir and must move it back.
	Pods *StaticPods
	// ManifestDir is the directory that the kubelet watches. It is set if Manifest is.
	ManifestDir string
}

// RequireData returns ErrNoMember unless the member's name and data directory are known.
func (m Member) RequireData() error {
	switch {
	case m.DataDir == "":
		return fmt.Errorf("%w: its data directory is unknown. Specify --data-dir or set ETCD_DATA_DIR", ErrNoMember)
	case m.Name == "":
		return fmt.Errorf("%w: its name is unknown. Specify --name or set ETCD_NAME", ErrNoMember)
	}
	return nil
}

// The names of the etcd flags that describe a member.
const (
	flagName         = "name"
	flagDataDir      = "data-dir"
	flagWALDir       = "wal-dir"
	flagPeerURLs     = "initial-advertise-peer-urls"
	flagClientURLs   = "advertise-client-urls"
	flagConfigFile   = "config-file"
	flagCA           = "trusted-ca-file"
	flagCert         = "cert-file"
	flagKey          = "key-file"
	flagOutgoingCert = "client-cert-file"
	flagOutgoingKey  = "client-key-file"
	peerPrefix       = "peer-"
)

// settings holds the values of etcd's flags, by flag name.
type settings map[string]string

// certificateFlags lists the flags that specify certificates and keys.
func certificateFlags() []string {
	var flags []string
	for _, flag := range []string{flagCA, flagCert, flagKey, flagOutgoingCert, flagOutgoingKey} {
		flags = append(flags, flag, peerPrefix+flag)
	}
	return flags
}

// pathFlags lists the flags whose values are paths.
func pathFlags() []string { return append(certificateFlags(), flagDataDir, flagWALDir) }

// knownFlags lists all flags that this package reads.
func knownFlags() []string {
	return append(pathFlags(), flagName, flagPeerURLs, flagClientURLs, flagConfigFile)
}

// settingsFromVariables reads the ETCD_* variable of each flag.
func settingsFromVariables(getenv func(string) string) settings {
	s := settings{}
	for _, flag := range knownFlags() {
		if value := getenv("ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))); value != "" {
			s[flag] = value
		}
	}
	return s
}

// makeAbsolute resolves the paths against the working directory.
func (s settings) makeAbsolute() (err error) {
	for _, flag := range pathFlags() {
		if s[flag] == "" {
			continue
		}
		if s[flag], err = filepath.Abs(s[flag]); err != nil {
			return fmt.Errorf("resolve --%s: %w", flag, err)
		}
	}
	return nil
}

// member returns the member that the settings describe. Their paths must be host paths.
func (s settings) member() Member {
	m := Member{
		Name:       s[flagName],
		PeerURLs:   splitURLs(s[flagPeerURLs]),
		ClientURLs: splitURLs(s[flagClientURLs]),
		DataDir:    s[flagDataDir],
		WALDir:     s[flagWALDir],
		Client:     s.clientCertificates(),
		Peer:       s.certificates(peerPrefix),
	}
	if m.WALDir == filepath.Join(m.DataDir, "member", "wal") {
		m.WALDir = ""
		m.DefaultWALSpecified = true
	}
	return m
}

// certificates returns the files that etcd itself uses for outgoing connections. prefix is empty or peerPrefix.
func (s settings) certificates(prefix string) Certificates {
	return Certificates{
		CA:   s[prefix+flagCA],
		Cert: cmp.Or(s[prefix+flagOutgoingCert], s[prefix+flagCert]),
		Key:  cmp.Or(s[prefix+flagOutgoingKey], s[prefix+flagKey]),
	}
}

func splitURLs(list string) []string {
	var urls []string
	for url := range strings.SplitSeq(list, ",") {
		if url = strings.TrimSpace(url); url != "" {
			urls = append(urls, url)
		}
	}
	return urls
}
