// Package restoreargs builds the arguments of `etcdutl snapshot restore`. Rehearsals, printed runbooks and the restore command all use it,
// so that a rehearsal runs what operators run.
package restoreargs

import (
	"slices"
	"strconv"
)

// Member describes the restore of one member. The values are used as they are, so for a script they can be shell expressions.
type Member struct {
	Backup         string
	Name           string
	InitialCluster string
	Token          string
	PeerURLs       string // separated by commas
	DataDir        string
	WALDir         string // empty if the WAL is in the data directory
	SkipHashCheck  bool
	// Bump is added to the revision of the backup's last record. Zero disables the bump.
	Bump uint64
}

// Args returns the arguments that follow the name of the binary.
func (m Member) Args() []string { return slices.Concat(m.Groups()...) }

// Groups returns Args in groups that belong on one line, such as a flag and its value.
func (m Member) Groups() [][]string {
	groups := [][]string{
		{"snapshot", "restore", m.Backup},
		{"--name", m.Name},
		{"--initial-cluster", m.InitialCluster},
		{"--initial-cluster-token", m.Token},
		{"--initial-advertise-peer-urls", m.PeerURLs},
		{"--data-dir", m.DataDir},
	}
	if m.WALDir != "" {
		groups = append(groups, []string{"--wal-dir", m.WALDir})
	}
	if m.SkipHashCheck {
		groups = append(groups, []string{"--skip-hash-check"})
	}
	if m.Bump > 0 { // etcdutl rejects either flag without the other
		groups = append(groups, []string{"--bump-revision", strconv.FormatUint(m.Bump, 10), "--mark-compacted"})
	}
	return groups
}
