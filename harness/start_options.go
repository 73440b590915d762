package harness

import (
	"path"
	"strings"
)

// StartOptions are deviations from the member configuration in etcd's disaster recovery guide. A restored cluster needs the same options as
// the original: member IDs depend on the URLs, and a member that does not find its WAL silently creates an empty one.
type StartOptions struct {
	TLS         bool // peers and clients use TLS with certificates
	SeparateWAL bool // the WAL has a dedicated directory
}

// Places returns a Placer that applies the options to the results of places.
func (o StartOptions) Places(places Placer) Placer {
	return placesWithOptions{Placer: places, options: o}
}

// placesWithOptions is a Placer that applies StartOptions to the results of another Placer.
type placesWithOptions struct {
	Placer
	options StartOptions
}

// Place implements Placer.
func (p placesWithOptions) Place(name string) (Place, error) {
	place, err := p.Placer.Place(name)
	if p.options.TLS {
		place = place.withTLS()
	}
	place.SeparateWAL = place.SeparateWAL || p.options.SeparateWAL
	return place, err
}

const (
	plainScheme  = "http://"
	secureScheme = "https://"
)

// withTLS returns a copy of p with https URLs.
func (p Place) withTLS() Place {
	for _, url := range []*string{&p.PeerURL, &p.ClientURL, &p.ListenPeerURL, &p.ListenClientURL} {
		if rest, plain := strings.CutPrefix(*url, plainScheme); plain {
			*url = secureScheme + rest
		}
	}
	return p
}

// usesTLS reports whether the member serves TLS.
func (p Place) usesTLS() bool { return strings.HasPrefix(p.ListenClientURL, secureScheme) }

// WALName is the name of the dedicated WAL directory that SeparateWAL selects. It is inside the data directory, so that it is kept, copied
// and lost together with the data. It still behaves like a WAL on a separate disk, because etcd finds it only through --wal-dir.
const WALName = "wal-apart"

// WALDir returns the member's WAL directory if SeparateWAL is set.
func (p Place) WALDir() string { return path.Join(p.DataDir, WALName) }

// Flags returns the etcd flags for a member: the flags from etcd's disaster recovery guide, plus the TLS and WAL flags that place implies.
// New and restored members get the same flags, because etcd ignores the bootstrap flags if a WAL exists.
func Flags(layout Layout, seat Seat, place Place) []string {
	flags := []string{
		"--name=" + seat.Name,
		"--data-dir=" + place.DataDir,
		"--listen-client-urls=" + place.ListenClientURL,
		"--advertise-client-urls=" + place.ClientURL,
		"--listen-peer-urls=" + place.ListenPeerURL,
		"--initial-advertise-peer-urls=" + seat.PeerURL,
		"--initial-cluster=" + layout.InitialCluster(),
		"--initial-cluster-token=" + string(layout.Token),
		"--initial-cluster-state=new",
	}
	if place.SeparateWAL {
		flags = append(flags, "--wal-dir="+place.WALDir())
	}
	if place.usesTLS() {
		flags = append(flags, securityFlags(place.FilesDir)...)
	}
	return flags
}

// CtlFlags returns the etcdctl flags for connecting to the member at place.
func CtlFlags(place Place) []string {
	flags := []string{"--endpoints", place.ClientURL}
	if place.usesTLS() {
		flags = append(flags, "--cacert", path.Join(place.FilesDir, authorityFile),
			"--cert", path.Join(place.FilesDir, "client.pem"), "--key", path.Join(place.FilesDir, "client-key.pem"))
	}
	return flags
}

// ListenURLs returns the client and peer listen URLs in the given etcd flags, or "" for a missing flag. If a flag is repeated, the last
// value wins, as in etcd. If the value lists several URLs, the first is returned.
func ListenURLs(args []string) Endpoint {
	client, _, _ := strings.Cut(flagValue(args, "listen-client-urls"), ",")
	peer, _, _ := strings.Cut(flagValue(args, "listen-peer-urls"), ",")
	return Endpoint{Client: client, Peer: peer}
}
