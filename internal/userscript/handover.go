package userscript

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// This file hands a broken cluster over to a runbook of the user or to the players of a game day.

// Handover is what a runbook of the user gets. The runbook finds it as JSON in the file $DRILL_FILE, and in the variables that environment
// returns.
type Handover struct {
	// Backup is a file that etcdutl can restore; empty if a program of the user makes the backups.
	Backup string `json:"backup,omitempty"`
	// Store is the folder for the backups of that program; else it is empty.
	Store string `json:"store,omitempty"`
	// Endpoints are the client URLs that must take writes again.
	Endpoints      []string `json:"endpoints"`
	InitialCluster string   `json:"initialCluster"`
	Members        []Member `json:"members"`
}

// Member is one member of the cluster to recover.
type Member struct {
	Name string `json:"name"`
	// DataDir holds the data that the disaster left. It does not exist if there is none.
	DataDir   string `json:"dataDir"`
	PeerURL   string `json:"peerURL"`
	ClientURL string `json:"clientURL"`
	// Flags are those with which etcd ran, without --data-dir.
	Flags []string `json:"flags"`
	// PID is the process of a member that still runs; 0 for none.
	PID int `json:"pid"`
}

// ErrNotLocal refuses a runtime that a runbook cannot reach.
var ErrNotLocal = errors.New("a runbook works on plain processes; use --runtime process")

// New returns the members of the layout with their addresses and flags.
func New(places harness.Placer, layout harness.Layout, backup string) (Handover, error) {
	h := Handover{Backup: backup, InitialCluster: layout.InitialCluster()}
	for _, seat := range layout.Seats {
		place, err := places.Place(seat.Name)
		if err != nil {
			return h, err
		}
		h.Endpoints = append(h.Endpoints, place.ClientURL)
		flags := slices.DeleteFunc(harness.Flags(layout, seat, place), func(flag string) bool { return strings.HasPrefix(flag, "--data-dir=") })
		h.Members = append(h.Members, Member{Name: seat.Name, PeerURL: seat.PeerURL, ClientURL: place.ClientURL, Flags: flags})
	}
	return h, nil
}

// WithData returns the handover with these data directories.
func WithData(h Handover, dataDir func(member string) string) Handover {
	h.Members = slices.Clone(h.Members)
	for i := range h.Members {
		h.Members[i].DataDir = dataDir(h.Members[i].Name)
	}
	return h
}

// environment returns the variables. They begin with DRILL_, because etcd reads its flags from ETCD_*, which would hide a forgotten flag.
func (h Handover) environment(file string) []string {
	var names []string
	for _, m := range h.Members {
		names = append(names, m.Name)
	}
	env := []string{
		"DRILL_FILE=" + file, "DRILL_ENDPOINTS=" + strings.Join(h.Endpoints, ","),
		"DRILL_INITIAL_CLUSTER=" + h.InitialCluster, "DRILL_MEMBERS=" + strings.Join(names, " "),
	}
	if h.Store != "" {
		env = append(env, "DRILL_STORE="+h.Store)
	} else {
		env = append(env, "DRILL_BACKUP="+h.Backup)
	}
	for _, m := range h.Members {
		prefix := "DRILL_" + m.Name + "_"
		env = append(env, prefix+"DATA_DIR="+m.DataDir, prefix+"PEER_URL="+m.PeerURL, prefix+"CLIENT_URL="+m.ClientURL,
			prefix+"FLAGS="+strings.Join(m.Flags, " "))
		if m.PID != 0 {
			env = append(env, fmt.Sprintf("%sPID=%d", prefix, m.PID))
		}
	}
	return env
}

// Write writes the JSON file, and returns the variables, with the programs of this folder first in PATH.
func (h Handover) Write(dir, programs string) ([]string, error) {
	file := filepath.Join(dir, "handover.json")
	if err := artifacts.WriteJSON(file, h); err != nil {
		return nil, err
	}
	path := "PATH=" + programs + string(os.PathListSeparator) + os.Getenv("PATH")
	return append(h.environment(file), path), nil
}
