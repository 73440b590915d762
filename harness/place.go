package harness

import (
	"cmp"
	"fmt"
	"regexp"
)

// HostPlaces is a Placer that gives every member its own host, named after the member, and etcd's default ports.
type HostPlaces struct {
	DataDir  string // data directory of every member; defaults to "NAME.etcd", as in etcd
	FilesDir string // certificate directory of every member; defaults to "/etc/etcd"
}

// etcd's default ports.
const (
	ClientPort = "2379"
	PeerPort   = "2380"
)

// hostName matches names that are valid as host names, container names and file names.
var hostName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

// ValidName reports whether name is valid for a member, node or disk. A valid name has at most 63 characters, starts with a letter or
// digit, and contains only letters, digits, "_", "." and "-".
func ValidName(name string) bool { return hostName.MatchString(name) }

// Place returns URLs that use the member's name as the host name.
func (h HostPlaces) Place(name string) (Place, error) {
	if !ValidName(name) {
		return Place{}, fmt.Errorf("member name %q is not a valid host name", name)
	}
	return Place{
		PeerURL:         "http://" + name + ":" + PeerPort,
		ClientURL:       "http://" + name + ":" + ClientPort,
		ListenPeerURL:   "http://0.0.0.0:" + PeerPort,
		ListenClientURL: "http://0.0.0.0:" + ClientPort,
		DataDir:         cmp.Or(h.DataDir, name+".etcd"),
		FilesDir:        cmp.Or(h.FilesDir, "/etc/etcd"),
	}, nil
}
