package node

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Account is the user that a unit runs etcd as.
type Account struct {
	Name string
	UID  int
	GID  int

	groups     []int
	home       string
	privileged bool // file permissions do not apply
}

// accountOf returns a unit's user, or nil if it does not exist or is allocated when the unit starts.
func (h host) accountOf(ctx context.Context, p properties) *Account {
	if p.get("DynamicUser") == "yes" {
		return nil
	}
	name := cmp.Or(p.get("User"), "root")
	a := &Account{Name: name, home: "/"}
	var err error
	if entry := h.lookUp(ctx, "passwd", name); len(entry) > 5 {
		a.UID, err = strconv.Atoi(entry[2])
		a.GID, _ = strconv.Atoi(entry[3])
		a.home = entry[5]
	} else if name != "root" {
		a.UID, err = strconv.Atoi(name)
		a.GID = a.UID
	}
	if err != nil {
		return nil
	}
	if gid, ok := h.groupID(ctx, p.get("Group")); ok {
		a.GID = gid
	}
	a.groups = []int{a.GID}
	for group := range strings.FieldsSeq(p.get("SupplementaryGroups")) {
		if gid, ok := h.groupID(ctx, group); ok {
			a.groups = append(a.groups, gid)
		}
	}
	for _, entry := range h.database("group") {
		if gid, err := strconv.Atoi(entry[2]); err == nil && slices.Contains(strings.Split(entry[3], ","), name) {
			a.groups = append(a.groups, gid)
		}
	}
	a.privileged = a.UID == 0 || strings.Contains(p.get("AmbientCapabilities"), "cap_dac_")
	return a
}

func (h host) groupID(ctx context.Context, name string) (gid int, ok bool) {
	if entry := h.lookUp(ctx, "group", name); entry != nil {
		name = entry[2]
	}
	gid, err := strconv.Atoi(name)
	return gid, err == nil
}

// lookUp returns the entry for a name or ID in the passwd or group database, or nil. A static binary needs getent for LDAP and the like.
func (h host) lookUp(ctx context.Context, database, key string) []string {
	entries := h.database(database)
	matches := func(entry []string) bool { return entry[0] == key || entry[2] == key }
	if key != "" && h.root == "/" && !slices.ContainsFunc(entries, matches) {
		output, _ := exec.CommandContext(ctx, "getent", database, "--", key).Output() // it fails for an unknown name
		entries = parseDatabase(string(output))
	}
	if i := slices.IndexFunc(entries, matches); i >= 0 {
		return entries[i]
	}
	return nil
}

func (h host) database(name string) [][]string {
	text, _ := bounded.ReadFile(filepath.Join(h.root, "etc", name), bounded.Record) // without the file, no name is known
	return parseDatabase(string(text))
}

func parseDatabase(text string) (entries [][]string) {
	for line := range strings.Lines(text) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) >= 4 {
			entries = append(entries, fields)
		}
	}
	return entries
}

// Permissions, as in the mode of a file.
const (
	canSearch fs.FileMode = 1
	canWrite  fs.FileMode = 2
	canRead   fs.FileMode = 4
)

// isDenied reports whether an existing file certainly denies the account one of the permissions.
func (a *Account) isDenied(path string, want fs.FileMode) bool {
	info, err := os.Stat(path)
	if err != nil || a.privileged {
		return false
	}
	if size, _ := unix.Getxattr(path, "system.posix_acl_access", nil); size > 0 {
		return false
	}
	mode := info.Mode().Perm()
	switch stat := info.Sys().(*syscall.Stat_t); {
	case int(stat.Uid) == a.UID:
		mode >>= 6
	case slices.Contains(a.groups, int(stat.Gid)):
		mode >>= 3
	}
	return mode&want != want
}

// blockedAt returns the directory below root that keeps the account from reaching path, or "".
func (a *Account) blockedAt(root, path string) string {
	for dir := filepath.Dir(path); dir != root && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if a.isDenied(dir, canSearch) {
			return dir
		}
	}
	return ""
}

// CanUse reports whether etcd can keep its files in a directory, or the directory does not exist.
func (a *Account) CanUse(dir string) bool { return !a.isDenied(dir, canRead|canWrite|canSearch) }
