package harness

import (
	"path"
	"strings"
)

// StartOptions change how members start, compared with etcd's recovery page. A restored cluster needs the same options as the lost
// one: its member IDs depend on the URLs, and a member that does not find its write-ahead log silently starts an empty one.
type StartOptions struct {
	TLS         bool // peers and clients use TLS with certificates
	SeparateWAL bool // the write-ahead log has a directory of its own
}

// Places returns where members are that are started with these options: the same places, with other URLs.
func (m StartOptions) Places(places Placer) Placer { return placesWithOptions{places, m} }

type placesWithOptions struct {
	Placer
	options StartOptions
}

// Place implements Placer.
func (m placesWithOptions) Place(name string) (Place, error) {
	place, err := m.Placer.Place(name)
	if m.options.TLS {
		place = place.secured()
	}
	place.SeparateWAL = place.SeparateWAL || m.options.SeparateWAL
	return place, err
}

const (
	plainScheme  = "http://"
	secureScheme = "https://"
)

// secured is the place with TLS.
func (p Place) secured() Place {
	for _, url := range []*string{&p.PeerURL, &p.ClientURL, &p.ListenPeerURL, &p.ListenClientURL} {
		if rest, plain := strings.CutPrefix(*url, plainScheme); plain {
			*url = secureScheme + rest
		}
	}
	return p
}

// tls tells whether a member at this place speaks TLS.
func (p Place) tls() bool { return strings.HasPrefix(p.ListenClientURL, secureScheme) }

// WALName is the folder in which a member keeps its write-ahead log if it keeps it apart. It lies in the data directory, so
// that it is kept, copied and lost with it; etcd knows it by its flag alone, wherever it lies.
const WALName = "wal-apart"

// WALDir is where a member at this place keeps its write-ahead log, if SeparateWAL is set.
func (p Place) WALDir() string { return path.Join(p.DataDir, WALName) }

// Flags returns the flags with which a member of this layout is started at this place: those of etcd's recovery page, the
// same for a new and for a restored member, because etcd ignores the bootstrap flags where a write-ahead log exists; and
// those of the start options that the place shows.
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
	if place.tls() {
		flags = append(flags, securityFlags(place.FilesDir)...)
	}
	return flags
}

// CtlFlags returns the flags with which etcdctl asks the member at this place.
func CtlFlags(place Place) []string {
	flags := []string{"--endpoints", place.ClientURL}
	if place.tls() {
		flags = append(flags, "--cacert", path.Join(place.FilesDir, authorityFile),
			"--cert", path.Join(place.FilesDir, "client.pem"), "--key", path.Join(place.FilesDir, "client-key.pem"))
	}
	return flags
}

// ListenURLs returns where a member with these flags listens for clients and for peers; empty where they do not say. Of a flag
// that is given twice etcd takes the last, and of several URLs this the first.
func ListenURLs(args []string) Endpoint {
	client, _, _ := strings.Cut(flagOf(args, "listen-client-urls"), ",")
	peer, _, _ := strings.Cut(flagOf(args, "listen-peer-urls"), ",")
	return Endpoint{Client: client, Peer: peer}
}
