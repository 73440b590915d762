package diagnose

import (
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/probe"
)

// Facts is everything that a diagnosis is based on.
type Facts struct {
	Invocation
	// Responses holds the result of contacting each peer URL and client URL.
	Responses map[string]probe.Response
	// Hashes holds the members' hashes of one revision range, by member ID. It lacks the members that could not be compared.
	Hashes map[identity.MemberID]uint32
	// Host is nil if there is no member on this host.
	Host *Host
	Now  time.Time
}

// Invocation describes the command line, so that printed commands can repeat it.
type Invocation struct {
	// Program is the command that runs etcd-drill on this host.
	Program string
	// URLs are the client URLs that the user has specified.
	URLs []string
	// Lost holds the names or IDs of the members whose data the user knows to be gone.
	Lost []string
	// Flags are the flags that select the member on this host, and ClientFlags those that specify credentials, without a password.
	Flags       []string
	ClientFlags []string
	// Certificates and User are the credentials for the client URLs.
	Certificates node.Certificates
	User         string
}

// Host describes the member on this host.
type Host struct {
	Hostname   string
	Name       string
	PeerURLs   []string
	ClientURLs []string
	DataDir    string
	WALDir     string // empty if the WAL is in the data directory
	// Owner is the user and group that etcd runs as, in the form UID:GID. It is empty if they are unknown.
	Owner    string
	Commands node.Commands
	// Configured is the member list in --initial-cluster. It has no IDs.
	Configured []probe.Listed
	Problems   []node.Problem
	Data       Data
}

// Data describes the files of the member on this host.
type Data struct {
	// Err is why the files could not be examined.
	Err error
	// Locked is set if etcd is running. The database has then not been read.
	Locked bool
	HasDB  bool
	HasWAL bool
	// Unfinished is set if a restore or an undo has been interrupted.
	Unfinished bool
	// Member and Cluster come from the WAL, and are 0 if they are unknown.
	Member  identity.MemberID
	Cluster identity.ClusterID
	// Revision and List come from the database.
	Revision int64
	List     []probe.Listed
	// ListedURLs holds the client URLs in the member list of the running etcd, if it responds at its peer URL.
	ListedURLs []string
	// Verified is set if both the database and the WAL have been read completely. Damage describes what is wrong with either.
	Verified bool
	Damage   string
	// IntactDB is set if a database is valid, and either the WAL continues it or the WAL itself has lost entries.
	IntactDB bool
	// Full is a directory whose file system lacks the space for another WAL file.
	Full string
}
